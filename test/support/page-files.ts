import { readPage } from "./markdown.js";

/** A file that a page has its reader write, and all that the page says it prints. */
export interface PageFile {
  readonly code: string;
  readonly output: string;
}

/**
 * The TypeScript files of a page, by name. A comment such as `// main.ts` in the first line of a
 * block names the file that it starts or continues. Any other block is a file of its own.
 */
export function filesOfPage(page: string): ReadonlyMap<string, PageFile> {
  const files = new Map<string, PageFile>();
  const blocks = readPage(page).sections.flatMap((section) => section.blocks);
  for (const [i, { language, text }] of blocks.entries()) {
    if (language !== "ts") continue;
    const name = /^\/\/ ([\w.-]+\.ts)\b/.exec(text)?.[1] ?? `block-${i}.ts`;
    const { code = "", output = "" } = files.get(name) ?? {};
    const next = blocks[i + 1];
    const printed = next?.language === "text" ? next.text : "";
    files.set(name, { code: code + text, output: output + printed });
  }
  return files;
}
