import { autocompletion, type CompletionSource } from "@codemirror/autocomplete";
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { yaml } from "@codemirror/lang-yaml";
import { syntaxHighlighting } from "@codemirror/language";
import { setDiagnostics } from "@codemirror/lint";
import { EditorState, type Extension } from "@codemirror/state";
import { EditorView, highlightActiveLine, keymap, lineNumbers } from "@codemirror/view";
import { classHighlighter } from "@lezer/highlight";
import { scenarioJsonSchema } from "../../sim/scenario/json-schema.js";
import { listCompletions, type Schema } from "./completions.js";

const scenario: Schema = scenarioJsonSchema();
const queues: Schema = {
  ...scenario.properties?.["queues"],
  definitions: { ...scenario.definitions },
};

/** A YAML editor for a scenario or a queue file. Tab leaves it, as it does any other field. */
export class Editor {
  private readonly view: EditorView;
  private readonly extensions: Extension;
  private schema = scenario;

  /** @param onEdit  called for the user's changes only */
  constructor(parent: HTMLElement, onEdit: (text: string) => void) {
    this.view = new EditorView({ parent });
    this.extensions = [
      yaml(),
      history(),
      lineNumbers(),
      highlightActiveLine(),
      syntaxHighlighting(classHighlighter),
      autocompletion({ override: [this.complete], icons: false }),
      keymap.of([...defaultKeymap, ...historyKeymap]),
      EditorView.contentAttributes.of({ "aria-labelledby": "editor-title" }),
      EditorView.updateListener.of(({ docChanged, transactions, state }) => {
        if (docChanged && !transactions[0]?.isUserEvent("remedy")) onEdit(state.doc.toString());
      }),
    ];
  }

  /** Starts a new document, without a history. */
  open(doc: string, kind: "scenario" | "queues"): void {
    this.schema = { scenario, queues }[kind];
    this.view.setState(EditorState.create({ doc, extensions: this.extensions }));
  }

  /** Replaces the text, and highlights the first line that differs. */
  replace(text: string): void {
    const old = this.view.state.doc.toString();
    let from = 0;
    while (from < old.length && old[from] === text[from]) from++;
    const changes = { from, to: old.length, insert: text.slice(from) };
    this.view.dispatch({ changes, selection: { anchor: from }, userEvent: "remedy" });
    // `scrollIntoView` would scroll the page too.
    const { scrollDOM } = this.view;
    scrollDOM.scrollTop = this.view.lineBlockAt(from).top - scrollDOM.clientHeight / 2;
  }

  /** Underlines a line. A number that is no line of the text removes the mark. */
  markError(line: number, message: string): void {
    const { state } = this.view;
    const lines = line >= 1 && line <= state.doc.lines ? [state.doc.line(line)] : [];
    const marks = lines.map(({ from, to }) => ({ from, to, message, severity: "error" as const }));
    this.view.dispatch(setDiagnostics(state, marks));
  }

  private readonly complete: CompletionSource = (context) => {
    const from = context.matchBefore(/[\w.]+/)?.from ?? context.pos;
    if (from === context.pos && !context.explicit) return null;
    const options = listCompletions(this.schema, context.state.sliceDoc(0, from));
    return { from, options, validFor: /^[\w.]*$/ };
  };
}
