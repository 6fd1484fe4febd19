import { describe, expect, test } from "vitest";
import { decodeConfig } from "../../../src/protocol/config/index.js";
import { readScenario } from "../../../src/sim/scenario/read-scenario.js";
import { slow } from "../../support/tiers.js";
import { issuesOf } from "./expect-config.js";

const megabyte = 1_000_000;
const filled = (pattern: string) =>
  pattern.repeat(Math.ceil(megabyte / pattern.length)).slice(0, megabyte);

/** Wrong from end to end, each with another kind of mistake. */
const wrong: readonly string[] = [
  `{${filled(",")}`,
  `[${filled(",")}`,
  filled("]"),
  filled('"'),
  `"${filled("\\q")}"`,
  filled("! "),
  filled("&a "),
  filled("- {,,}\n"),
  filled('- "a" b\n'),
  filled("- |x\n"),
];

describe("L-25 a megabyte that is wrong from end to end is read up to the first mistake", () => {
  test.each(wrong.map((text) => [text.slice(0, 8), text]))("%j", (_, text) => {
    expect(issuesOf(text)).toMatchObject([{ code: "CFG_YAML", line: 1 }]);
    expect(readScenario(text)).toMatchObject({ ok: false });
  });
});

test("L-25 the number of validation errors is bounded", slow, () => {
  expect(issuesOf(filled("- !x a\n")).length).toBe(1000);
});

test("a syntax error is reported alone, with its line", () => {
  const text = "partitions:\n- nmae: x\n- name: 'a' b\n- name: 'a' b\n";
  expect(issuesOf(text)).toMatchObject([{ line: 3 }]);
});

describe("L-25 a good megabyte is read, however tightly it is written", () => {
  const leaves = Array.from(
    { length: 17_000 },
    (_, i) => `  - {name: q${i}, resources: {max: {memory: 80Gi, vcore: 10}}}`,
  );
  const text = ["partitions:", "- queues:", ...leaves].join("\n");

  test("as a queues.yaml", slow, () => {
    expect(text.length).toBeGreaterThan(megabyte);
    expect(decodeConfig(text)).toMatchObject({ ok: true });
  });

  test("as a scenario", slow, () => {
    const jobs = Array.from({ length: 32_000 }, (_, i) => `- {name: a${i}, at: 1m, members: 1}`);
    const scenario = `
queues: {partitions: [{queues: [{name: root, queues: [{name: a}]}]}]}
nodes: [{name: n, capacity: {vcore: 1}}]
defaults: {queue: root.a, runTime: 1m, size: {vcore: 1}}
applications:\n${jobs.join("\n")}`;
    expect(scenario.length).toBeGreaterThan(megabyte);
    expect(readScenario(scenario)).toMatchObject({ ok: true });
  });
});
