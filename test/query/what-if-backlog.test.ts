import { describe, expect, test } from "vitest";
import { jobRequests, machineRequest } from "../../src/host/index.js";
import { advance, createState, type NodeRequest, whatIf } from "../../src/index.js";
import { slow } from "../support/tiers.js";

const hour = 3_600_000;
const each = { gpu: 8 };
const root = { name: "root", submitAcl: "*", queues: [{ name: "default" }] };

/** Two nodes are busy while a gang needs both, a task waits behind it, and `huge` never fits. */
function backlog(running: { runTimeLimit?: string }) {
  const start = createState({
    config: { partitions: [{ name: "default", root }] },
    profile: "batch",
  });
  const requests = [
    ...["n1", "n2"].map((name) => machineRequest({ name, capacity: each })),
    ...jobRequests({ id: "a", members: 2, gang: false, each, ...running }),
    ...jobRequests({ id: "gang", members: 2, each, runTimeLimit: "2h" }),
    ...jobRequests({ id: "huge", each: { gpu: 9 } }),
    ...jobRequests({ id: "task", each, runTimeLimit: "10h" }),
  ];
  return advance(start, { requests }, 0).state;
}

test("a large backlog is forecast to its end, in steps", slow, () => {
  const requests = Array.from({ length: 60 }, (_, i) =>
    jobRequests({ id: `j${i}`, each, runTimeLimit: 9 * hour + i }),
  ).flat();
  const { state } = advance(backlog({ runTimeLimit: "3h" }), { requests }, 0);
  const { delayed } = whatIf(state, {
    requests: [{ kind: "node", nodeID: "n2", action: "DRAIN_NODE" }],
  });
  expect(delayed.length).toBeGreaterThanOrEqual(60);
  expect(delayed.filter(({ otherwiseAt }) => otherwiseAt % hour > 0)).toEqual([]);
});

test("only a new window's evictions are reported, also when nothing waits", () => {
  const close = (nodeID: string, startAt: number) =>
    ({ kind: "node", nodeID, action: "UPDATE", windows: [{ startAt, evict: true }] }) as const;
  const removals = ["gang", "huge", "task"].map(
    (applicationID) => ({ kind: "removeApplication", applicationID }) as const,
  );
  const { state } = advance(backlog({}), { requests: [...removals, close("n1", hour)] }, 0);
  const { evicted } = whatIf(state, { requests: [close("n2", 2 * hour)] });
  expect(evicted).toMatchObject([{ message: expect.stringContaining("node n2") }]);
});

test.each([-1, 0.5, Infinity])("advanceBy: %d is named in the error", (advanceBy) => {
  expect(() => whatIf(backlog({}), { advanceBy })).toThrow("whatIf: `advanceBy` must be");
});

describe.each([{}, { advanceBy: 60_000 }])("a dry run with %j", (span) => {
  const change = (fields: Partial<NodeRequest>, running = {}) =>
    whatIf(backlog(running), {
      ...span,
      requests: [{ kind: "node", nodeID: "n2", action: "UPDATE", ...fields }],
    });

  test("reports the job that a removal makes infeasible, even behind endless work", () => {
    expect(change({ action: "DECOMMISSION" }).waiting).toMatchObject([
      { applicationID: "gang", obstacle: { kind: "never" } },
    ]);
  });

  test("reports the job whose nodes expire, even behind endless work", () => {
    const [gang] = change({ windows: [{ startAt: hour }] }).waiting;
    expect(gang?.applicationID).toBe("gang");
    expect(gang?.obstacle).toEqual({ kind: "window", opensAt: null });
  });

  test("counts work without a limit as a day", () => {
    const { delayed } = change({ windows: [{ startAt: 20 * hour, endAt: 30 * hour }] });
    expect(delayed[0]).toMatchObject({
      applicationID: "gang",
      otherwiseAt: 24 * hour,
      at: 30 * hour,
    });
  });

  test("reports each job that a window delays, also without a reservation", () => {
    const windows = [{ startAt: 4 * hour, endAt: 6 * hour }];
    const { delayed, waiting, evicted, placed } = change({ windows }, { runTimeLimit: "3h" });
    expect(
      delayed.map((it) => `${it.applicationID} ${it.otherwiseAt / hour} ${Number(it.at) / hour}`),
    ).toEqual(["gang 3 6", "gang 3 6", "task 5 8"]);
    expect(waiting.map((it) => it.applicationID)).toEqual(["gang", "task"]);
    expect([...evicted, ...placed]).toEqual([]);
  });

  test.each([
    ["4h", []],
    ["5h", ["a"]],
  ])("forecasts what a window at 4h evicts of work with a limit of %s", (runTimeLimit, ids) => {
    const windows = [{ startAt: 4 * hour, endAt: 6 * hour, evict: true }];
    const { evicted } = change({ windows }, { runTimeLimit });
    expect(evicted.map((it) => it.applicationID)).toEqual(ids);
  });

  test("reports nothing for a window after the backlog", () => {
    const outcome = change({ windows: [{ startAt: 99 * hour }] }, { runTimeLimit: "3h" });
    expect(outcome).toMatchObject({ delayed: [], waiting: [] });
  });
});
