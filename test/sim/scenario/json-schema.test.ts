import { readFileSync } from "node:fs";
import { load } from "js-yaml";
import { describe, expect, test } from "vitest";
import * as z from "zod";
import { scenarioJsonSchema } from "../../../src/sim/scenario/json-schema.js";
import { readScenario } from "../../../src/sim/scenario/read-scenario.js";
import { scenarioWith } from "./scenario-with.js";

// What a tool makes of it that knows nothing but the JSON.
const published = JSON.parse(JSON.stringify(scenarioJsonSchema()));
const schema = z.fromJSONSchema(published);
const judge = (text: string) => schema.safeParse(load(text)).success;

const page = ["reference/scenario-yaml.md", "guides/simulation.md"]
  .map((name) => readFileSync(new URL(`../../../docs/${name}`, import.meta.url), "utf8"))
  .join("\n");
const documented = [...page.matchAll(/^```yaml\n([\s\S]*?)^```$/gm)].map(([, text = ""]) => text);

test("the scenarios of the documentation satisfy it", () => {
  expect(documented.length).toBe(2);
  for (const text of documented) expect(schema.safeParse(load(text)).error?.issues).toBeUndefined();
});

test("it is a draft 7 schema with a description for each key of a scenario", () => {
  expect(published.$schema).toBe("http://json-schema.org/draft-07/schema#");
  const { properties } = published.properties.applications.items;
  expect(Object.values(properties)).toEqual(
    Object.keys(properties).map(() => expect.objectContaining({ description: expect.any(String) })),
  );
});

describe("it agrees with the reader", () => {
  test.each([
    [true, "name: a, members: 1"],
    [true, "name: a, members: [1, 3], runTime: { lognormal: { median: 1m, p95: 2m } }"],
    [true, "name: a, members: { choose: [1, 2] }, every: { exponential: 1m }, count: 2"],
    [true, "name: a, members: 1, at: 0, size: { vcore: 500m }"],
    [false, "members: 1"],
    [false, "name: a, members: 0"],
    [false, "name: a, members: { choose: [] }"],
    [false, "name: a, members: 1, runtime: 5m"],
    [false, "name: a, members: 1, runTime: 5"],
    [false, "name: a, members: 1, runTime: { exponential: often }"],
    [false, "name: a, members: 1, after: { b: 1 }"],
    [false, "name: a, members: 1, size: { vcore: many }"],
    [false, "name: a, members: 1, tags: { namespace: 7 }"],
  ])("%s: %s", (isGood, application) => {
    const text = scenarioWith([application]);
    expect([judge(text), readScenario(text).ok]).toEqual([isGood, isGood]);
  });

  test("of queues, too", () => {
    const queues = (name: string) =>
      scenarioWith(["name: a, members: 1"], `queues: { ${name}: [] }`);
    const texts = ["partitions", "partition"].map(queues);
    expect(texts.map((text) => [judge(text), readScenario(text).ok])).toEqual([
      [true, true],
      [false, false],
    ]);
  });
});
