import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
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

/** Copies a release's folder, and decompresses its files. A recording is read compressed. */
export function unpackRelease(release: string, copy: string): void {
  cpSync(join(releases, release), copy, { recursive: true });
  for (const file of readdirSync(copy, { recursive: true, encoding: "utf8" })) {
    if (!file.endsWith(".gz") || file.startsWith("recording")) continue;
    writeFileSync(join(copy, file.slice(0, -3)), gunzipSync(readFileSync(join(copy, file))));
  }
}
