import { expect, test } from "vitest";
import { blockIn, readPage } from "../support/markdown.js";
import { runExample } from "../support/run-example.js";

const [first] = readPage("reference/events.md").sections;

test("the EventRing example receives a scheduler's events", () => {
  const lines = first === undefined ? "" : blockIn(first, "js");
  const said = runExample(`
    import { EventRing, Scheduler } from "ganger/host";
    import { aConfig, aNode } from "ganger/testing";
    const scheduler = new Scheduler({ config: aConfig() });
    ${lines}
    scheduler.submit([aNode("n1", "m=1")]);
    scheduler.stop();
    for (const { kind, detail } of ring.read().events) console.log(kind, detail);
  `);
  expect(said).toContain("node NODE_SCHEDULABLE");
});
