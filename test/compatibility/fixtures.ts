import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

/** The folder that has one folder of fixtures for each release. */
export const releases = join(import.meta.dirname, "releases");

/** The releases that have a file of this name. */
export function releasesWith(name: string): string[] {
  return readdirSync(releases).filter((release) => existsSync(join(releases, release, name)));
}

/** The text of a release's file, which may be stored compressed as `name.gz`. */
export function readFixture(release: string, name: string): string {
  const path = join(releases, release, name);
  return String(existsSync(path) ? readFileSync(path) : gunzipSync(readFileSync(`${path}.gz`)));
}
