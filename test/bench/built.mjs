// The build that is measured: the one beside the tests, or that of `--dist DIR`. Another commit's
// can so be measured by the same benchmark, in turn with this one.
import { resolve, sep } from "node:path";
import { argv } from "node:process";
import { fileURLToPath, pathToFileURL } from "node:url";

const own = fileURLToPath(new URL("../../dist", import.meta.url));

/** Where a folder option of the command line leads; a folder of this repository without it. */
export function folderOf(option, otherwise = own) {
  const at = argv.indexOf(option);
  return at === -1 ? otherwise : resolve(argv[at + 1] ?? "");
}

/** A module of a build: `ofBuild(dist, "index.js")`. */
export function ofBuild(folder, path) {
  return import(new URL(path, pathToFileURL(folder + sep)));
}

export const dist = folderOf("--dist");
export const { advance, createState } = await ofBuild(dist, "index.js");

/** The arguments that are neither options nor their values. */
export const caseNames = argv
  .slice(2)
  .filter((word, i, all) => ![word, all[i - 1]].some((each) => each?.startsWith("--")));
