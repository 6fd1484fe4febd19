// Node spends far more time on resolving a small module than on running it, so the 300 modules that
// `advance` always needs are published as one file. Every other module stays a file of its own,
// which a user's bundler can leave out together with its imports, such as zod or `node:fs`.
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative, resolve, sep } from "node:path";
import { build } from "rolldown";

const mergedFolders = ["flow", "index", "ledger"];
/** An import or re-export, as tsc prints it. The groups are the names and the relative path. */
const namedImport = /(?<=^(?:import|export) )\{(.*)\} from "(\..*)";$/gm;

function specifierOf(file, importer) {
  const path = relative(dirname(importer), file).replaceAll(sep, "/");
  return path.startsWith(".") ? path : `./${path}`;
}

/** Replaces those modules in the compiler's output with core/merged.js. `dist` is a real path. */
export async function mergeCore(dist) {
  const merged = join(dist, "core", "merged.js");
  const isMerged = (file) =>
    mergedFolders.some((folder) => file.startsWith(join(dist, "core", folder, sep)));
  const files = readdirSync(dist, { recursive: true })
    .filter((name) => name.endsWith(".js"))
    .map((name) => join(dist, name));

  // Each name is exported on its own, so that the build fails if two modules supply the same one.
  const exports = new Set();
  for (const file of files.filter((each) => !isMerged(each))) {
    const code = readFileSync(file, "utf8").replace(namedImport, (clause, names, path) => {
      const target = resolve(dirname(file), path);
      if (!isMerged(target)) return clause;
      for (const [, name] of names.matchAll(/(\w+)(?: as \w+)?/g))
        exports.add(`export { ${name} } from "${specifierOf(target, merged)}";`);
      return `{${names}} from "${specifierOf(merged, file)}";`;
    });
    writeFileSync(file, code);
  }
  writeFileSync(merged, [...exports].sort().join("\n"));

  await build({
    input: merged,
    external: (path, importer) =>
      importer !== undefined && !isMerged(resolve(dirname(importer), path)),
    checks: { pluginTimings: false },
    output: { file: merged },
  });
  for (const file of files.filter(isMerged)) rmSync(file);
}
