import type { OptionValues } from "../cli/options.js";
import { shellWord } from "../protocol/shell-word.js";
import type { Input } from "./messages.js";

/** The name of the edited text in commands, errors and downloads. */
export function textNameOf({ log }: Input): string {
  if (log === undefined) return "scenario.yaml";
  const isTaken = [log, ...log.attachments].some(({ name }) => name === "queues.yaml");
  return isTaken ? "edited-queues.yaml" : "queues.yaml";
}

/** Whether the text that accompanies a log holds more than comments. */
export function hasQueues(text: string): boolean {
  return /^ *[^#\s]/m.test(text);
}

/** Whether a text holds Kubernetes Nodes. */
export function listsNodes(text: string): boolean {
  return /\bkind\W+Node(List)?\b/.test(text);
}

/** The file and the options with which `ganger simulate` runs an input. */
export function argumentsOf(input: Input): [file: string, options: OptionValues] {
  const { text, log } = input;
  if (log === undefined) return [textNameOf(input), new Map()];
  const options = {
    nodes: "",
    columns: "",
    ...log.options,
    // A file of nodes and queues is in the editor, where its nodes can be edited too.
    ...(listsNodes(text) &&
      log.queueFile &&
      log.options["nodes"] === log.queueFile && { nodes: textNameOf(input) }),
    queues: hasQueues(text) ? textNameOf(input) : "",
  };
  return [log.name, new Map(Object.entries(options).filter(([, value]) => value !== ""))];
}

/** The shell command that gives the same results. */
export function renderCommand(input: Input): string {
  const [file, options] = argumentsOf(input);
  const words = [
    file.replace(/^-/, "./-"),
    ...[...options].flatMap(([name, value]) => [`--${name}`, value]),
  ];
  return `npx ganger simulate ${words.map(shellWord).join(" ")} --report report.html`;
}
