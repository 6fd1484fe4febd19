// Saves the public names of a built release: exports and their members, commands and their flags.
//
//   node test/compatibility/pack-api.mjs CHECKOUT OUTPUT.txt
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import ts from "typescript";

const [checkout, output] = process.argv.slice(2);
const manifest = JSON.parse(readFileSync(resolve(checkout, "package.json"), "utf8"));
const facts = new Set();

const entries = Object.entries(manifest.exports).map(([path, entry]) => [
  `ganger${path.slice(1)}`,
  entry,
]);
const modules = entries.filter(([, entry]) => typeof entry !== "string");
for (const [name, entry] of entries) if (typeof entry === "string") facts.add(`file ${name}`);

const options = {
  module: ts.ModuleKind.NodeNext,
  target: ts.ScriptTarget.ESNext,
  strict: true,
  types: [],
};
const program = ts.createProgram(
  modules.map(([, entry]) => resolve(checkout, entry.types)),
  options,
);
const checker = program.getTypeChecker();
const isPublic = ({ declarations: [first] = [], name }) =>
  first !== undefined &&
  !name.startsWith("__") &&
  !program.isSourceFileDefaultLibrary(first.getSourceFile()) &&
  !(ts.getCombinedModifierFlags(first) & ts.ModifierFlags.NonPublicAccessibilityModifier);

for (const [name, entry] of modules) {
  const values = await import(pathToFileURL(resolve(checkout, entry.default)));
  for (const [key, value] of Object.entries(values)) {
    facts.add(`value ${name} ${key}`);
    if (value?.[Symbol.toStringTag] !== "Module") continue;
    for (const inner of Object.keys(value)) facts.add(`value ${name} ${key}.${inner}`);
  }
  const file = checker.getSymbolAtLocation(program.getSourceFile(resolve(checkout, entry.types)));
  for (const exported of checker.getExportsOfModule(file)) {
    const symbol =
      exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
    if (!(symbol.flags & ts.SymbolFlags.Type)) continue;
    facts.add(`type ${name} ${exported.name}`);
    const type = checker.getDeclaredTypeOfSymbol(symbol);
    for (const part of type.isUnion() ? type.types : [type]) {
      if (part.isStringLiteral()) facts.add(`literal ${name} ${exported.name}=${part.value}`);
      for (const member of part.getProperties().filter(isPublic)) {
        facts.add(`member ${name} ${exported.name}.${member.name}`);
      }
    }
  }
}

const help = (...words) =>
  spawnSync(process.execPath, [resolve(checkout, manifest.bin.ganger), ...words, "--help"], {
    encoding: "utf8",
  }).stdout;
function addCommands(parents, parentHelp) {
  const [list = ""] = /^Commands:\n(.+\n)+/m.exec(parentHelp) ?? [];
  for (const [, name] of list.matchAll(/^ {2}([a-z-]+) {2,}/gm)) {
    const words = [...parents, name];
    const [command, text] = [words.join(" "), help(...words)];
    facts.add(`command ${command}`);
    for (const [, flag] of text.matchAll(/^ {2}(--[a-z-]+)/gm))
      facts.add(`flag ${command} ${flag}`);
    addCommands(words, text);
  }
}
addCommands([], help());

writeFileSync(output, `${[...facts].sort().join("\n")}\n`, { flag: "wx" });
