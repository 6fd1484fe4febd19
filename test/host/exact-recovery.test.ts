import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type Call, jobRequests, Scheduler, type Store } from "../../src/host/index.js";
import { hash, type Request, type SchedulerConfig } from "../../src/index.js";
import { sqliteStore } from "../../src/sqlite/index.js";
import { batchStories } from "../../src/testing/arbitraries/index.js";
import { aConfig, aNode, MemoryStore, missingConfirmations } from "../../src/testing/index.js";
import { slow } from "../support/tiers.js";

/** As after an upgrade, the scheduler would now repeat none of its decisions. */
const callbacks = { predicate: (): string => "not here" };

function start(config: SchedulerConfig, store: Store = new MemoryStore()) {
  let now = 0;
  const clock = { now: () => now };
  const live = new Scheduler({ config, profile: "batch" }, { clock, store, snapshotEvery: 15 });
  const submit = (requests: readonly Request[], ms = 30_000): void => {
    live.submit(requests);
    now += ms;
  };
  const recover = (alter = (call: Call) => call): Scheduler => {
    const [copy, { snapshot, calls }] = [new MemoryStore(), store.load()];
    copy.load();
    copy.saveSnapshot(snapshot ?? []);
    for (const call of calls) copy.append(alter(call), new Map());
    return new Scheduler({ config }, { clock, store: copy, callbacks });
  };
  return { live, submit, recover };
}

const job = (id: string, queue: string, members: number, gpu: number, priority = 0) =>
  jobRequests({ id, queue, members, each: { gpu }, gang: true, priority });

test("a nomination to capacity that another preemptor frees survives a crash", () => {
  const { live, submit, recover } = start(
    aConfig("root.a guaranteed gpu=12", "root.b"),
    sqliteStore(":memory:"),
  );
  submit(["n0", "n1", "n2"].map((id) => aNode(id, "gpu=4")));
  const jobs = [
    job("victim", "root.b", 2, 4),
    job("bystander", "root.b", 1, 4),
    job("first", "root.a", 3, 2),
    job("second", "root.a", 1, 2),
    job("third", "root.a", 3, 2, 1),
  ];
  for (const requests of jobs.flatMap((one) => [one, []])) submit(requests);
  const { state } = recover();
  expect(state.partitions[0]?.applications.get("second")?.asks.get("0")?.claim).toMatchObject({
    nominated: true,
    releases: [],
  });
  expect(hash(state)).toBe(hash(live.state));
  live.stop();
});

test("recovery under other callbacks gives the live state after every call", slow, async () => {
  let reservations = 0;
  for (const { config, calls } of await fc.sample(batchStories, { numRuns: 8, seed: 3 })) {
    const { live, submit, recover } = start(config);
    for (const { requests } of calls) {
      for (const next of [requests, missingConfirmations(live.state)]) {
        submit(next, 200_000);
        reservations += live.state.partitions[0]?.reservations?.length ?? 0;
        expect(hash(recover().state)).toBe(hash(live.state));
      }
    }
  }
  expect(reservations).toBeGreaterThan(0);
});

test.each([undefined, "{", '{"partitions":5}'])(
  "with the changes %j, the effects still restore the allocations",
  (changes) => {
    const { submit, recover } = start(aConfig());
    submit([aNode("n", "gpu=4"), ...job("a", "root.a", 2, 2)]);
    const { state } = recover(({ changes: _, ...call }) => (changes ? { ...call, changes } : call));
    expect(state.partitions[0]?.allocationCount).toBe(2);
  },
);
