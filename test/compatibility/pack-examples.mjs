// Saves the programs of a release's manual with their documented output, for examples.test.ts.
//
//   node test/compatibility/pack-examples.mjs CHECKOUT OUTPUT.json
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const [checkout, output] = process.argv.slice(2);
const read = (path) => readFileSync(join(checkout, path), "utf8");
const docs = readdirSync(join(checkout, "docs"), { recursive: true }).map((name) => `docs/${name}`);
/** The blocks of each of these pages form one program. */
const singlePrograms = [
  "docs/concepts/state.md",
  "docs/guides/placeholder-gangs.md",
  "docs/guides/scheduling-policies.md",
];
const examples = [];
for (const page of ["README.md", ...docs.filter((name) => name.endsWith(".md")).sort()]) {
  // The tutorial's files import each other, so none of them runs alone.
  if (page === "docs/tutorial.md") continue;
  const blocks = [...read(page).matchAll(/^```(\w+)\n(.*?)^```$/gms)];
  if (singlePrograms.includes(page)) {
    const [code, text] = ["ts", "text"].map((wanted) =>
      blocks.flatMap(([, language, body]) => (language === wanted ? body : [])).join(""),
    );
    examples.push({ page, code, output: text.trimEnd() });
    continue;
  }
  for (const [i, [, language, code]] of blocks.entries()) {
    const [, next, text] = blocks[i + 1] ?? [];
    if (language === "ts" && next === "text") examples.push({ page, code, output: text.trimEnd() });
  }
}
for (const page of JSON.parse(read("typedoc.json")).entryPoints) {
  const [, code] = /^```ts\n(.*?)^```/ms.exec(read(page).replaceAll(/^ \* ?/gm, ""));
  const comments = code.match(/(?<=; \/\/ ).*/g);
  if (comments) examples.push({ page, code, output: comments.join("\n") });
}
writeFileSync(output, `${JSON.stringify(examples, null, 1)}\n`, { flag: "wx" });
