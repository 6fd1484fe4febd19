import { readFileSync } from "node:fs";
import http from "node:http";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { Scheduler } from "../../src/host/index.js";
import { aConfig, aNode, ManualClock } from "../../src/testing/index.js";
import { SchedulerMetrics } from "../../src/watch/index.js";
import { readPage, sectionNamed, tableIn } from "../support/markdown.js";
import { runExample } from "../support/run-example.js";
import { slow } from "../support/tiers.js";

const page = readPage("guides/monitoring.md");
const path = join(import.meta.dirname, "../..", "docs", "examples", "watch", "serve.mjs");

const stops: (() => void)[] = [];
afterEach(() => {
  for (const stop of stops.splice(0)) stop();
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

/** Starts the example on a free port and returns a client. */
async function startExample() {
  vi.stubEnv("PORT", "0");
  const made = vi.spyOn(http, "createServer");
  const said = runExample(readFileSync(path, "utf8"));
  const server = made.mock.results[0]?.value;
  stops.push(() => server.close().closeAllConnections());
  await vi.waitFor(() => expect(said).toHaveLength(1));
  return async (path: string) => {
    const response = await fetch(`${new URL(said[0] ?? "").origin}${path}`);
    return { status: response.status, text: await response.text() };
  };
}

test("the example answers each path of the table, and /metrics", slow, async () => {
  const get = await startExample();
  const rows = tableIn(sectionNamed(page, "Records"));
  const paths = rows.flatMap(([, , cell = ""]) => cell.split(", "));
  expect(paths.length).toBeGreaterThan(rows.length);
  for (const path of paths) {
    const { status, text } = await get(path);
    expect([path, status, typeof JSON.parse(text)]).toEqual([path, 200, "object"]);
  }
  const [first, second] = JSON.parse(
    (await get("/ws/v1/partition/default/queue/root.lab/applications")).text,
  );
  expect(first.allocations).toHaveLength(1);
  expect(second.requests[0].allocationLog[0].message).toBe("Not enough queue quota");
  expect((await get("/metrics")).text).toContain("milliseconds_count 1\n");
});

test("the example rejects unknown paths", async () => {
  const get = await startExample();
  const paths = ["/x", "//", "/ws/v1/partition/x/queues", "/ws/v1/partition/%zz", "/ws/v1/x?y"];
  const statuses = await Promise.all(paths.map(async (path) => (await get(path)).status));
  expect(statuses).toEqual([404, 404, 404, 400, 404]);
});

test("C-270 the page has each metric with its labels", () => {
  const scheduler = new Scheduler({ config: aConfig() }, { clock: new ManualClock() });
  scheduler.submit([aNode("n", "vcore=1")]);
  const metrics = new SchedulerMetrics(scheduler).list().map(({ name, labels }) => {
    const own = labels.filter((label) => label !== "le");
    return own.length === 0 ? name : `${name}{${own.join(",")}}`;
  });
  const named = tableIn(sectionNamed(page, "Metrics")).map(([cell]) => cell);
  expect([...named].sort()).toEqual([...metrics].sort());
});
