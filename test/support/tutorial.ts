import { readPage } from "./markdown.js";

/** A file that the tutorial has its reader write, and all that the page says it prints. */
export interface TutorialFile {
  readonly code: string;
  readonly output: string;
}

/** The files by name. The first line of a block names the file that it starts or continues. */
export function tutorialFiles(): ReadonlyMap<string, TutorialFile> {
  const files = new Map<string, TutorialFile>();
  const blocks = readPage("tutorial.md").sections.flatMap((section) => section.blocks);
  for (const [i, { language, text }] of blocks.entries()) {
    if (language !== "js") continue;
    const name = /^\/\/ ([\w.]+)/.exec(text)?.[1] ?? "";
    const { code = "", output = "" } = files.get(name) ?? {};
    const next = blocks[i + 1];
    const printed = next?.language === "text" ? next.text : "";
    files.set(name, { code: code + text, output: output + printed });
  }
  return files;
}
