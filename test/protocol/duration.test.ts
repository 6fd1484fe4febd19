import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { readRunSettings } from "../../src/cli/input/run-settings.js";
import { durationOption } from "../../src/cli/query/arguments.js";
import {
  durationPattern,
  parseDelay,
  parseLongDuration,
} from "../../src/core/model/queue/duration.js";
import { decodeDuration } from "../../src/host/option-checks.js";
import {
  readDisruption,
  readRunTimeLimit,
} from "../../src/kubernetes/objects/declarations/read-policy.js";
import { parseDuration } from "../../src/protocol/duration.js";
import { millisOf } from "../../src/sim/scenario/scalars.js";

test.each([
  ["0", 0],
  ["0s", 0],
  ["250ms", 250],
  ["90s", 90_000],
  ["2m", 120_000],
  ["1h30m", 5_400_000],
  ["1d12h", 129_600_000],
  ["1m1ms", 60_001],
  ["1.5h", 5_400_000],
  ["1.1h", 3_960_000],
  [".5d1.5m", 43_290_000],
  ["999999999d", 999_999_999 * 86_400_000],
])("%s is a duration", (text, millis) => {
  expect(parseDuration(text)).toBe(millis);
});

test.each(["", "5", "s", "-1s", "1.5.5s", "1 s", "1s ", "1w", "1S", "9999999999d", "1s2"])(
  "'%s' is no duration",
  (text) => {
    expect(parseDuration(text)).toBeUndefined();
  },
);

test("a long invalid text is refused without endless backtracking", () => {
  expect(parseDuration(`${"111h".repeat(24)}x`)).toBeUndefined();
});

test.each(["1.5h", "5400"])("the annotations of seconds accept %s", (text) => {
  const annotations = {
    "ganger/run-time-limit-seconds": text,
    "ganger/grace-period-seconds": text,
  };
  expect(readRunTimeLimit(annotations, undefined, expect.unreachable)).toBe(5_400_000);
  expect(readDisruption(annotations, expect.unreachable)).toEqual({ gracePeriodMs: 5_400_000 });
});

test.each(["0", "0s", "1.5", "1000000000", "99999d"])("but not %s", (text) => {
  const warnings: string[] = [];
  const annotations = { "ganger/run-time-limit-seconds": text };
  expect(readRunTimeLimit(annotations, undefined, (each) => warnings.push(each))).toBeUndefined();
  expect(warnings).toEqual([expect.stringContaining("such as 1.5h")]);
});

test("the Helm chart accepts the same durations as the option that it sets", () => {
  const { properties } = JSON.parse(
    readFileSync("docs/kubernetes/chart/values.schema.json", "utf8"),
  );
  const { pattern, not } = properties.autoscaling.properties.timeout;
  expect(pattern).toBe(durationPattern);
  // The scheduler would exit at its start with less than a second.
  const isRefused = (text: string) => new RegExp(not.pattern).test(text);
  expect(
    ["0", "0s", "0.0h", "0.5s", "500ms", "9us", "0.5ms", "0m0s"].filter((it) => !isRefused(it)),
  ).toEqual([]);
  expect(["1s", "1000ms", "0.5m", "1.5h", "10m0s", "1d", "1s500us"].filter(isRefused)).toEqual([]);
});

test("a queue property in days is rounded as in 0.5, so that its traces replay", () => {
  expect(["0.1d", "1.1d", "0.7d12h"].map(parseLongDuration)).toEqual(
    ["2.4000000000000004h", "26.400000000000002h", "16.799999999999997h12h"].map(parseDelay),
  );
  expect(parseLongDuration("0.1d")).toBe(8_640_001);
});

test("1.5h means the same in queue files, scenarios, options and the pool", () => {
  const read = [
    parseDelay("1.5h"),
    parseLongDuration("1.5h"),
    millisOf("1.5h"),
    durationOption("run-time", "1.5h"),
    readRunSettings("checkpoint=1.5h").checkpointIntervalMs,
    decodeDuration("runTimeLimit", "1.5h"),
  ];
  expect(new Set(read)).toEqual(new Set([5_400_000]));
});
