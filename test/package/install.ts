import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

const root = resolve(import.meta.dirname, "..", "..");

/** The package in a project of somebody who uses it. */
export interface Installed {
  /** Of that project, outside of this repository. */
  readonly folder: string;
  /** What `npm publish` would send. */
  readonly tarball: Buffer;
  /** What can be imported, as it is written there: `ganger/config`. */
  readonly modules: readonly string[];
  remove(): void;
}

/** Builds and packs this package and installs it, without what is optional. */
export function install(): Installed {
  const folder = mkdtempSync(join(tmpdir(), "ganger package "));
  const npm = (cwd: string, ...words: string[]) =>
    execFileSync("npm", words, { cwd, encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });

  const [{ filename }] = JSON.parse(npm(root, "pack", "--json", "--pack-destination", folder));
  writeFileSync(join(folder, "package.json"), '{ "private": true, "type": "module" }\n');
  const packages = [`./${filename}`, `@types/node@${versionOfNodeTypes()}`];
  npm(folder, "install", "--prefer-offline", "--no-audit", "--no-fund", ...packages);

  return {
    folder,
    tarball: readFileSync(join(folder, filename)),
    modules: Object.keys(read(join(folder, "node_modules", "ganger")).exports)
      .filter((path) => !path.endsWith(".json"))
      .map((path) => `ganger${path.slice(1)}`),
    remove: () => rmSync(folder, { recursive: true, force: true }),
  };
}

/** Those that we compile with ourselves. */
function versionOfNodeTypes(): string {
  return read(join(root, "node_modules", "@types", "node")).version;
}

function read(folder: string): { readonly version: string; readonly exports: object } {
  return JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
}
