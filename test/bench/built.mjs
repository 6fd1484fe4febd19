// The build that is measured: the one beside the tests, or that of `--dist DIR`. Another commit's
// can so be measured by the same benchmark, in turn with this one.
import { readdirSync } from "node:fs";
import { basename, sep } from "node:path";
import { argv } from "node:process";
import { pathToFileURL } from "node:url";
import { distOf, ownDist } from "./dist-of.mjs";

/** The build that an option of the command line names; that of this checkout without it. */
export function folderOf(option) {
  const at = argv.indexOf(option);
  return at === -1 ? ownDist : distOf(argv[at + 1] ?? "");
}

/** A module of a build: `ofBuild(dist, "index.js")`. Another commit may have it in another folder. */
export function ofBuild(folder, path) {
  const files = readdirSync(folder, { recursive: true });
  const moved = files.filter((file) => basename(file) === basename(path));
  const found = moved.length === 1 ? moved[0] : path;
  return import(new URL(found, pathToFileURL(folder + sep)));
}

export const dist = folderOf("--dist");
export const { advance, createState } = await ofBuild(dist, "index.js");

/** The arguments that are neither options nor their values. */
export const caseNames = argv
  .slice(2)
  .filter((word, i, all) => ![word, all[i - 1]].some((each) => each?.startsWith("--")));
