import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";

/** The build of this checkout. */
export const ownDist = fileURLToPath(new URL("../../dist", import.meta.url));

/** The build in a folder, which is a checkout or its `dist`. Throws if there is none. */
export function distOf(folder) {
  const candidates = [resolve(folder, "dist"), resolve(folder)];
  const dist = candidates.find((each) => existsSync(join(each, "cli/main.js")));
  if (dist === undefined) throw new Error(`${folder} is neither a built checkout nor its dist`);
  return dist;
}
