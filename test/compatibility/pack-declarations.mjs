// Saves the public type declarations of a built release, for test/package/signatures.test.ts.
//
//   node test/compatibility/pack-declarations.mjs CHECKOUT OUTPUT.json.gz
import { readFileSync, writeFileSync } from "node:fs";
import { relative, resolve } from "node:path";
import { gzipSync } from "node:zlib";
import ts from "typescript";

const [checkout, output] = process.argv.slice(2);
const manifest = JSON.parse(readFileSync(resolve(checkout, "package.json"), "utf8"));
const entries = Object.fromEntries(
  Object.entries(manifest.exports).flatMap(([path, { types }]) => (types ? [[path, types]] : [])),
);
const roots = Object.values(entries).map((file) => resolve(checkout, file));
const program = ts.createProgram(roots, { module: ts.ModuleKind.NodeNext, types: [] });
const printer = ts.createPrinter({ removeComments: true });
const files = {};
for (const file of program.getSourceFiles()) {
  const name = relative(checkout, file.fileName);
  if (name.startsWith("dist")) files[name] = printer.printFile(file);
}
writeFileSync(output, gzipSync(JSON.stringify({ entries, files })), { flag: "wx" });
