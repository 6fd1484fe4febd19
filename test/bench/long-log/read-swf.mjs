// Jobs of a log in Standard Workload Format, packed or not. Lines are taken apart one at a time.
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";

const newline = 10;
const gzipMark = 0x1f;

/** `{ at, runMs, cores }` in the order of submission. Jobs of unknown width are left out. */
export function* readSwf(file) {
  const bytes = readFileSync(file);
  const text = bytes[0] === gzipMark ? gunzipSync(bytes) : bytes;
  for (let from = 0, to = 0; from < text.length; from = to + 1) {
    to = text.indexOf(newline, from);
    if (to === -1) to = text.length;
    const line = text.toString("latin1", from, to).trim();
    if (line === "" || line.startsWith(";")) continue;
    const job = jobOf(line);
    if (job.cores > 0 && Number.isFinite(job.at + job.runMs)) yield job;
  }
}

/** Fields by their place in the line, times in seconds; -1 is "not known". */
function jobOf(line) {
  const [, at, , run, allocated, , , requested] = line.split(/\s+/, 8).map(Number);
  const cores = requested > 0 ? requested : allocated;
  return { at: at * 1000, runMs: Math.max(0, run) * 1000, cores };
}
