import { parseEvents, YAMLException } from "js-yaml";
import { withContinuedLines } from "../continued-lines.js";
import { clip } from "../issue.js";
import { findSyntaxHint } from "../syntax-hint.js";
import { type Report, startOfText } from "./issue.js";
import { Places } from "./places.js";
import { deepest, type Tree } from "./tree.js";
import { treeOfEvents } from "./yaml-tree.js";

const longestText = 4 * 1024 * 1024;

/** Document start and end markers. */
const marks = /^(?:---|\.\.\.)(?=\s|$)/gm;

/**
 * Matches a line that is neither blank, nor a comment or directive, nor the mark at the end of a
 * document.
 */
const content = /^(?!\uFEFF?[ \t]*(?:#|\r?$)|%|\.\.\.[ \t]*\r?$)/m;

/** Plainer wording for some parser errors. */
const words: readonly (readonly [RegExp, string])[] = [
  [/^nesting exceeded/, `nested deeper than ${deepest} levels`],
  [/^end of the stream/, "unexpected text; check the indentation and brackets"],
  [/^bad indentation/, "wrong indentation; or a text with ': ' in it, which needs quotes"],
];

/**
 * Parses the first YAML document. Stops at the first syntax error, reports it and returns
 * undefined.
 */
export function readYaml(text: string, report: Report): Tree | undefined {
  return readFirst(text, endOfFirst(text), report);
}

/** Like `readYaml`, but a second document is an error. */
export function readLoneYaml(text: string, report: Report): Tree | undefined {
  const end = endOfFirst(text);
  const tree = readFirst(text, end, report);
  if (tree === undefined || !content.test(text.slice(end))) return tree;
  const line = text.slice(0, end).split("\n").length;
  report("CFG_YAML", { path: "", line, column: 1 }, "a second document begins here");
  return undefined;
}

function readFirst(text: string, end: number, report: Report): Tree | undefined {
  if (text.length > longestText) {
    report("CFG_YAML", startOfText, `longer than ${longestText} characters`);
    return undefined;
  }
  const document = text.slice(0, end);
  let parsed = document;
  try {
    const events = withContinuedLines(document, (yaml) => {
      parsed = yaml;
      return parseEvents(yaml, { maxDepth: deepest });
    });
    return treeOfEvents(new Places(parsed, document), events, report);
  } catch (fault) {
    if (!(fault instanceof YAMLException)) throw fault;
    const { reason, mark = { line: 0, column: 0 } } = fault;
    const [, message = reason] = words.find(([pattern]) => pattern.test(reason)) ?? [];
    const place = { path: "", ...new Places(parsed, document).at(mark.line + 1, mark.column + 1) };
    const hint = findSyntaxHint(document, mark.line);
    report("CFG_YAML", place, clip(message) + (hint ? `; ${hint}` : ""));
    return undefined;
  }
}

function endOfFirst(text: string): number {
  let hasBegun = false;
  let from = 0;
  for (const { 0: mark, index } of text.matchAll(marks)) {
    // A first `---` with no content before it begins the document, and does not end it.
    if (hasBegun || content.test(text.slice(from, index))) return index;
    hasBegun = mark === "---";
    from = index + mark.length;
  }
  return text.length;
}
