import { describe, expect, test, vi } from "vitest";
import type { Request } from "../../src/core/contract/input.js";
import type { StartOptions } from "../../src/core/create-state.js";
import { Scheduler, type SchedulerOptions } from "../../src/host/scheduler.js";
import type { Store } from "../../src/host/store.js";
import { StoreFault } from "../../src/host/store-fault.js";
import { hash } from "../../src/query/hash.js";
import {
  aConfig,
  aGang,
  aNode,
  anApplication,
  anAsk,
  aPlaceholder,
  aRelease,
  ManualClock,
  MemoryStore,
} from "../../src/testing/index.js";
import { storePlaces } from "../support/store-places.js";
import { slow } from "../support/tiers.js";

const config = aConfig("root.a");
const nodes = [aNode("n1", "m=2"), aNode("n2", "m=2")];
const job = [anApplication("app"), anAsk("app", "k", "m=1")];
const onlyN2: SchedulerOptions = {
  callbacks: { predicate: (_, node) => node.id === "n2" || "not here" },
};

function open(
  store: Store,
  start: Partial<StartOptions> = {},
  options: SchedulerOptions = {},
): Scheduler {
  return new Scheduler({ config, ...start }, { clock: new ManualClock(1000), store, ...options });
}

function placements({ state }: Scheduler): string[] {
  return [...(state.partitions[0]?.applications.rows() ?? [])]
    .flatMap(({ allocations }) =>
      [...allocations.rows()].map(({ key, nodeID }) => `${key}@${nodeID}`),
    )
    .sort();
}

/** Edits the JSON of each call as it is written. */
function editing(store: Store, pattern: RegExp, replacement: string): Store {
  const append = store.append.bind(store);
  const edited: Store["append"] = (call, notes) =>
    append(JSON.parse(JSON.stringify(call).replace(pattern, replacement)), notes);
  return Object.assign(store, { append: edited });
}

/** A request with fields that only a JavaScript caller can pass. */
function untyped(request: Request, fields: object): Request {
  return { ...request, ...fields };
}

describe.each(storePlaces())("recovery from a store %s", (_, makePlace) => {
  test("keeps and redelivers a placement that this version would not choose", () => {
    const place = makePlace();
    open(Object.assign(place(), { markTold: () => undefined }), {}, onlyN2).submit([
      ...nodes,
      ...job,
    ]);
    const second = open(place());
    const delivered: string[] = [];
    second.on("newAllocation", ({ nodeID }) => delivered.push(nodeID));
    second.tick();
    expect([placements(second), delivered]).toEqual([["k@n2"], ["n2"]]);
  });

  test.each(["classic", "modern"] as const)("needs no message text in %s", (profile) => {
    const place = makePlace();
    const store = editing(place(), /"(message|reason)":"([^"\\]|\\.)*"/g, '"$1":"reworded"');
    const first = open(store, { profile }, onlyN2);
    first.submit([...nodes, aGang("g", "m=2"), anAsk("unknown", "x", "m=1")]);
    first.submit(["p1", "p2"].map((key) => aPlaceholder("g", key, "m=1", "w")));
    first.submit(["r1", "r2"].map((key) => anAsk("g", key, "m=1", { taskGroupName: "w" })));
    first.submit([aRelease("g", "p2", "PLACEHOLDER_REPLACED")]);
    const second = open(place());
    expect(placements(second)).toEqual(["p1@n2", "r2@n2"]);
    second.submit([aRelease("g", "p1", "PLACEHOLDER_REPLACED")]);
    expect(placements(second)).toEqual(["r1@n2", "r2@n2"]);
  });

  test("keeps a rejection although this version would accept the request", () => {
    const place = makePlace();
    const first = open(editing(place(), /root\.missing/g, "root.a"));
    first.submit([...nodes, anApplication("app", { queueName: "root.missing" })]);
    expect(open(place()).state.partitions[0]?.applications.size).toBe(0);
  });

  test("keeps an application although this version would reject it", () => {
    const place = makePlace();
    open(editing(place(), /root\.a/g, "root.missing")).submit([...nodes, ...job]);
    expect(placements(open(place()))).toEqual(["k@n1"]);
  });

  test.each([
    [/"allocationKey":"k","nodeID"/, '"allocationKey":"other","nodeID"'],
    [/"newAllocation"/, '"noise"'],
    [/"ugi"/, '"noise"'],
  ])("reports a record that is damaged at %s", (pattern, replacement) => {
    const place = makePlace();
    open(editing(place(), pattern, replacement)).submit([...nodes, ...job]);
    expect(() => open(place())).toThrow(StoreFault);
  });

  test("reads back requests with values that JSON cannot hold", () => {
    const place = makePlace();
    const first = open(place(), { profile: "modern" });
    first.submit([...nodes, ...job]);
    for (const odd of [Number.POSITIVE_INFINITY, Number.NaN, undefined, 5n]) {
      first.submit([
        untyped(anApplication("patient"), { executionTimeoutMilliSeconds: odd }),
        untyped(anAsk("app", "odd", ""), { resourceAsk: { m: odd } }),
        untyped(anAsk("app", "odd", "m=1"), { applicationID: undefined }),
        untyped(aNode("n2", ""), {
          action: "UPDATE",
          schedulableResource: { m: 3, gpu: Number(odd) },
        }),
      ]);
    }
    first.submit([aNode("n1", "", { action: "UPDATE", schedulableResource: { m: 1 / 0 } })]);
    expect(hash(open(place()).state)).toBe(hash(first.state));
  });

  test("reads back loosely typed attributes, policies and rejected applications", () => {
    const place = makePlace();
    const first = open(place(), { profile: "modern" });
    first.submit([
      untyped(aNode("n1", "m=2"), { attributes: { rack: 3, ssd: true, zone: undefined } }),
      anApplication("app"),
      untyped(anAsk("app", "k", "m=1"), { preemptionPolicy: { allowPreemptSelf: true } }),
      untyped(anApplication("lost"), { queueName: "root.missing", ugi: {} }),
    ]);
    first.stop();
    const second = open(place());
    expect(placements(second)).toEqual(["k@n1"]);
    expect(second.state.partitions[0]?.nodes.get("n1")?.attributes).toEqual({
      rack: "3",
      ssd: "true",
    });
  });

  test("refuses values that could not be read back, and keeps running", () => {
    const place = makePlace();
    const first = open(place());
    first.submit([...nodes, ...job]);
    for (const request of [
      untyped(aNode("", "m=1"), { nodeID: 7 }),
      untyped(aNode("n3", "m=1"), { attributes: { serial: 7n } }),
      untyped(anApplication("b"), { ugi: { user: "u", groups: [100] } }),
      untyped(anAsk("app", "", "m=1"), { allocationKey: 1 }),
      untyped({ kind: "configure", config }, { checksum: 1 }),
    ]) {
      expect(() => first.submit([request])).toThrow(TypeError);
    }
    expect(() => first.submit([], new Map<string, string>(JSON.parse('[["a", {}]]')))).toThrow(
      "`notes`",
    );
    const notes = new Map([["\uD83D", "\uFDD0\0"]]);
    first.submit([], notes);
    first.stop();
    const second = open(place());
    expect([hash(second.state), second.notes]).toEqual([hash(first.state), notes]);
  });

  test("keeps undelivered effects through a restart with new settings", () => {
    const place = makePlace();
    const store = place();
    const markTold = vi.spyOn(store, "markTold").mockReturnValue();
    open(store).submit([...nodes, ...job]);
    markTold.mockRestore();
    open(place(), { timing: { waiting: 7 } });
    const [third, listener] = [open(place(), { timing: { waiting: 8 } }), vi.fn()];
    third.on("newAllocation", listener);
    third.tick();
    expect([listener.mock.calls.length, place().load().calls]).toEqual([1, []]);
  });

  test("applies and persists new settings", () => {
    const place = makePlace();
    open(place(), { profile: "modern", timing: { waiting: 7 } }).stop();
    open(place(), { choices: { startGate: "quota" } }).submit([...nodes, ...job]);
    expect(open(place()).state.profile.choices.startGate).toBe("quota");
    const last = open(place(), { profile: "batch" });
    expect(placements(last)).toEqual(["k@n1"]);
    expect(last.state.profile).toMatchObject({
      name: "batch",
      choices: { startGate: "fit" },
      timing: { waiting: 7 },
    });
  });
});

test("no value in any field of a request makes the store unreadable", slow, () => {
  const gang = { taskGroups: [{ name: "w", minMember: 1 }] };
  const limits = { runTimeLimitMs: 5, sortKey: 1, startDeadlineMilliSeconds: 5 };
  const common = { tags: {}, executionTimeoutMilliSeconds: 5 };
  const member = { rank: 1, priority: 1, taskGroupName: "w", placeholder: false, originator: true };
  const requests = [
    anApplication("b", { ...common, ...limits }),
    anApplication("b", { gang }),
    anAsk("app", "x", "m=1", { ...common, ...member }),
  ];
  const cases = requests.flatMap((request) =>
    Object.keys(request).flatMap((field) =>
      [null, -1, 0.5, "1", Number.POSITIVE_INFINITY, {}].map((value) =>
        untyped(request, { [field]: value }),
      ),
    ),
  );
  for (const request of cases) {
    const store = new MemoryStore();
    const first = open(store, { profile: "batch" });
    first.submit([...nodes, ...job]);
    try {
      first.submit([request]);
    } catch {
      expect(placements(first)).toEqual(["k@n1"]);
    }
    first.stop();
    expect(() => open(store), JSON.stringify(request)).not.toThrow();
  }
});

test("settings that cannot be applied are named, and leave the store usable", () => {
  const store = new MemoryStore();
  open(store, { profile: "classic" }).submit([...nodes, ...job]);
  expect(() => open(store, { profile: "modern" })).toThrow('profile from "classic" to "modern"');
  const warnings: string[] = [];
  open(store, { choices: JSON.parse('{"startgate":"fit"}'), warn: (text) => warnings.push(text) });
  expect(warnings).toEqual([expect.stringContaining("startgate")]);
  expect(placements(open(store))).toEqual(["k@n1"]);
});

test.each<[string, number, RegExp, string, Partial<StartOptions>]>([
  ["nothing has changed", 1, /^/, "", {}],
  ["the settings have changed", 0, /^/, "", { timing: { waiting: 7 } }],
  ["the changes were not recorded", 0, /"changes"/, '"lost"', {}],
  [
    "this version would decide differently",
    0,
    /"effects":\[/,
    '$&{"kind":"acceptedNode","nodeID":"n1"},',
    {},
  ],
])(
  "if %s, recovery leaves %i of the calls in the log",
  (_, count, pattern, replacement, settings) => {
    const store = editing(new MemoryStore(), pattern, replacement);
    open(store).submit([...nodes, ...job]);
    open(store, settings);
    expect(store.load().calls).toHaveLength(count);
  },
);

test("a damaged snapshot is reported with its line", () => {
  const store = new MemoryStore();
  open(store).stop();
  store.saveSnapshot([...(store.load().snapshot ?? []), "noise\n"]);
  expect(() => open(store)).toThrow(/^the store is damaged: snapshot, line \d+: /);
});

describe("recovery of many calls", () => {
  /** A job starts in each of 120 calls, and the one before it is removed. */
  function crash(store: Store): Scheduler {
    const live = open(store, { profile: "batch" }, onlyN2);
    live.submit([...nodes, ...job]);
    for (let i = 1; i <= 120; i++) {
      live.submit([
        { kind: "removeApplication", applicationID: `j${i - 1}` },
        anApplication(`j${i}`),
        anAsk(`j${i}`, `k${i}`, "m=1"),
      ]);
    }
    return live;
  }

  test.each([
    [true, []],
    [false, ["k120"]],
  ])(
    "schedules only undelivered calls again, and takes a snapshot (delivered: %s)",
    slow,
    (isDelivered, keys) => {
      const store = new MemoryStore();
      const live = crash(isDelivered ? store : Object.assign(store, { markTold: () => undefined }));
      const [tried, delivered] = [new Set<string>(), [] as string[]];
      const second = open(
        store,
        {},
        { callbacks: { predicate: ({ key }) => tried.add(key) && "no" } },
      );
      expect([hash(second.state), [...tried]]).toEqual([hash(live.state), keys]);
      second.on("newAllocation", ({ allocationKey }) => delivered.push(allocationKey));
      second.tick();
      expect([delivered, store.load().calls.flatMap(({ requests }) => requests)]).toEqual([
        keys,
        [],
      ]);
    },
  );

  test.each([
    [/"allocationKey":"k60","nodeID"/, '"allocationKey":"other","nodeID"'],
    [/"k60","nodeID":"n2"/, '"k60","nodeID":"lost"'],
    [/"k60"/, '"other"'],
    [/"j60"(?=.*"k60","nodeID")/, '"other"'],
    [/"newAllocation"/, '"noise"'],
    [/"ugi"/, '"noise"'],
    [/"action"/, '"noise"'],
    [/"resourceAsk"/, '"noise"'],
    [/"requests":\[/, "$&null,"],
  ])("reports a record that is damaged at %s, and writes nothing", slow, (pattern, replacement) => {
    const store = new MemoryStore();
    crash(editing(store, pattern, replacement));
    expect(() => open(store)).toThrow(StoreFault);
    expect(store.load().calls).toHaveLength(121);
  });

  test.each([
    ["k60", '"lost":"'],
    ["k120", '"lost":"'],
    ["k60", '"changes":"{'],
  ])("follows the effects if the changes with %s begin with %s", slow, (key, text) => {
    const store = new MemoryStore();
    crash(editing(store, new RegExp(`"changes":"(?=.*${key})`), text));
    expect(placements(open(store))).toEqual(["k120@n2", "k@n2"]);
  });
});
