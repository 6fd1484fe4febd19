import { expect, test } from "vitest";
import { summarize } from "../../src/report/summary.js";
import { simulate } from "../../src/sim/index.js";
import { logSettings } from "../../src/sim/logs/workload-of-log.js";
import { aSacct, oneAtATime } from "./logs/a-sacct.js";
import { readLog } from "./logs/read-log.js";

function warningOf(log: string, nodes: string): string | undefined {
  return summarize(simulate(readLog(log, "", nodes), logSettings)).calibrationWarning;
}

const prompt = [1, 2, 3, 4, 5].map((i) => ({ submit: 100 * i, run: 50, user: `u${i}` }));

test.each([
  ["per-user limits or dependencies", oneAtATime, "4xvcore=8"],
  ["GPU requests that the log lacks", oneAtATime, "4xvcore=8,gpu=4"],
  ["missing nodes or oversubscription", aSacct([{ run: 600 }, { run: 600 }]), "1xvcore=8"],
  ["nodes that were down or reserved", aSacct([{ wait: 600, run: 60 }]), "4xvcore=8"],
  [
    "the jobs of ann have 100 %",
    aSacct([...prompt, { submit: 600, wait: 9000, run: 60 }]),
    "1xvcore=8",
  ],
  [
    "load from before the export window",
    aSacct([...Array(6).fill({ submit: -90_000, wait: 90_000, run: 1 }), ...prompt]),
    "1xvcore=8",
  ],
  ["No cause was found", aSacct([{ wait: 600, run: 60 }]), "1xvcore=8"],
])("a gap is explained: %s", (cause, log, nodes) => {
  expect(warningOf(log, nodes)).toContain(cause);
});

test("waits that agree, or differ by seconds, give no warning", () => {
  expect(warningOf(oneAtATime, "1xvcore=8")).toBeUndefined();
  expect(warningOf(aSacct([{ wait: 20, run: 60 }]), "1xvcore=8")).toBeUndefined();
});
