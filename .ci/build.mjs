// Builds the package, unless dist is what the present sources were last compiled to. Every script
// that needs dist can therefore start with `npm run build`. Contents are compared and not
// modification times, which a restored or copied file does not advance.
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

process.chdir(fileURLToPath(new URL("..", import.meta.url)));

// npm lists the installed versions in the last one.
const inputs = ["src", ".ci", "package.json", "tsconfig.json", "node_modules/.package-lock.json"];
const stampFile = "node_modules/.cache/ganger/build";

/** @returns {string[]} the files at or below a path; none if it is missing or a broken link */
function listFiles(/** @type {string} */ path) {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats?.isDirectory()) return readdirSync(path).flatMap((name) => listFiles(join(path, name)));
  return stats?.isFile() ? [path] : [];
}

/** @returns {string} a hash of the names and contents of all files below these paths */
function hashFiles(/** @type {string[]} */ paths) {
  const hash = createHash("sha256");
  for (const file of paths.flatMap(listFiles).sort()) {
    const content = readFileSync(file);
    hash.update(`${file}\0${content.length}\0`).update(content);
  }
  return hash.digest("hex");
}

// Hashed before compiling, so that an edit during the build causes another one.
const inputHash = hashFiles(inputs);
const stamp = () => `${inputHash} ${hashFiles(["dist"])}\n`;
if (!existsSync(stampFile) || readFileSync(stampFile, "utf8") !== stamp()) {
  await import("./compile.mjs");
  mkdirSync(dirname(stampFile), { recursive: true });
  writeFileSync(stampFile, stamp());
}
