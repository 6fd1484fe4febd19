import { escapeControls } from "../protocol/escape-controls.js";
import { readText } from "./input/read-text.js";
import { exitCodes, type Io, printError } from "./io.js";
import { openOutput } from "./output/output-file.js";

/** The arguments of `playground`. */
export interface PlaygroundArguments {
  readonly out: string;
  readonly force: boolean;
}

/** Copies the playground's prebuilt page to `out`. */
export function runPlayground({ out, force }: PlaygroundArguments, io: Io): number {
  const page = readText(new URL("../playground/index.html", import.meta.url));
  if (!page.ok) return printError(io, page.message);
  const file = openOutput({ option: "out", path: out, kind: "playground", force }, []);
  file.write(page.text);
  file.close();
  io.stdout.write(`wrote ${escapeControls(out)} (open it in a browser)\n`);
  return exitCodes.ok;
}
