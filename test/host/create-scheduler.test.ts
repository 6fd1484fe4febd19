import { expect, test, vi } from "vitest";
import {
  type CreateSchedulerOptions,
  createScheduler,
  jobRequests,
  machineRequest,
  openPool,
  type QueuesFile,
} from "../../src/host/index.js";
import { advance } from "../../src/index.js";
import { decodeInput } from "../../src/protocol/index.js";
import { anAsk, ManualClock, MemoryStore, resources } from "../../src/testing/index.js";

const machine = machineRequest({ name: "m", capacity: { vcore: 64 } });
const quotaOf = (vcore: number): QueuesFile => ({
  partitions: [{ queues: [{ name: "a", submitacl: "*", resources: { max: { vcore } } }] }],
});

function open(options: CreateSchedulerOptions) {
  const warnings: string[] = [];
  const started: string[] = [];
  const warn = (message: string) => warnings.push(message);
  const scheduler = createScheduler({ clock: new ManualClock(), warn, ...options });
  scheduler.on("newAllocation", (one) => started.push(`${one.allocationKey}@${one.nodeID}`));
  return { scheduler, warnings, started };
}

test.each([quotaOf, (vcore: number) => JSON.stringify(quotaOf(vcore))])(
  "queues and jobs share units, and a restart applies new queues (%#)",
  (queuesOf) => {
    const store = new MemoryStore();
    const first = open({ store, queues: queuesOf(4) });
    first.scheduler.submit([
      machine,
      ...jobRequests({ id: "j", queue: "root.a", each: { vcore: 32 } }),
    ]);
    expect([first.scheduler.state.profile.name, first.started]).toEqual(["batch", []]);
    const second = open({ store, queues: queuesOf(32) });
    second.scheduler.tick();
    expect([second.started, first.warnings, second.warnings]).toEqual([["0@m"], [], []]);
  },
);

test("a misspelled option and a rejected job are each reported once", () => {
  const options = { queues: quotaOf(4), timings: {} };
  const { scheduler, warnings } = open(options);
  scheduler.submit(jobRequests({ id: "j", queue: "root.typo", members: 3, each: { vcore: 1 } }));
  expect(warnings).toEqual([
    expect.stringMatching(/"timings".*mean timing/),
    expect.stringMatching(/"j" was rejected: PLACEMENT_FAILED/),
  ]);
});

test("invalid queues throw and close the store", () => {
  const store = new MemoryStore();
  const close = vi.spyOn(store, "close");
  expect(() => open({ store, queues: "partitions: [{}]" })).toThrow("CFG_NO_QUEUES");
  expect(close).toHaveBeenCalledOnce();
});

test.each<[string, unknown]>([
  ["did you mean submitacl?", { partitions: [{ queues: [{ name: "a", submitAcl: "*" }] }] }],
  ["did you mean resources?", "partitions: [{ queues: [{ name: a, resouces: {} }] }]"],
  ["the `config` of createState", { partitions: [{ name: "default", root: { name: "root" } }] }],
  ["not its path", "queues.yaml"],
])("invalid queues give the advice %j", (advice, queues) => {
  expect(() => open({ queues: queues as QueuesFile })).toThrow(advice);
});

test("a task group's topology leaves the other groups free", () => {
  const { scheduler, started, warnings } = open({});
  const gpus = ["a1", "b1", "b2"].map((name) =>
    machineRequest({ name, capacity: { gpu: 8 }, labels: { rack: name.charAt(0) } }),
  );
  const taskGroups = [
    { name: "launcher", each: { vcore: 1 } },
    { name: "worker", members: 2, each: { gpu: 8 }, topology: { required: "rack" } },
  ];
  scheduler.submit([machine, ...gpus, ...jobRequests({ id: "lab/train", taskGroups })]);
  expect([started.sort(), warnings]).toEqual([["0@m", "1@b1", "2@b2"], []]);
});

test.each([
  ["memory", "1.5Gi", 1.5 * 2 ** 30],
  ["memory", "0.1Ki", 103],
  ["memory", "1.1G", 1.1e9],
  ["vcore", "500m", 500],
])("%s: %s is %i in all builders", (type, written, amount) => {
  const [, ask] = jobRequests({ id: "j", each: { [type]: written } });
  expect([ask?.resourceAsk[type], resources(`${type}=${written}`)[type]]).toEqual([amount, amount]);
});

const group = { name: "a", each: { gpu: 1 } };

test.each<[string, object]>([
  ["id must be", { id: undefined }],
  ["each must be absent", { each: { gpu: 1 } }],
  ["taskGroups must be", { taskGroups: [] }],
  ["taskGroups[1].name", { taskGroups: [group, group] }],
  ["taskGroups[0].members", { taskGroups: [{ ...group, members: 0 }] }],
  ["each.gpu", { taskGroups: [{ ...group, each: { gpu: "0.5" } }] }],
  ["each.memory", { taskGroups: [{ ...group, each: { memory: "1,5Gi" } }] }],
])("jobRequests throws %j", (message, options) => {
  expect(() => jobRequests({ id: "j", taskGroups: [group], ...options })).toThrow(message);
});

const [application, member] = jobRequests({ id: "j", each: { vcore: 1 } });

test.each<[string, unknown]>([
  ["`requests` must be an array", machine],
  ["spread a list", [[application, member]]],
  ["`request` must be an object", [undefined]],
  ["a request with ugi", [{ ...application, ugi: undefined }]],
  ["a request with resourceAsk", [application, { ...member, resourceAsk: undefined }]],
])("submit throws %j and remains usable", (message, requests) => {
  const { scheduler, started } = open({});
  expect(() => scheduler.submit(requests as never)).toThrow(message);
  scheduler.submit([machine, ...jobRequests({ id: "j", each: { vcore: 1 } })]);
  expect(started).toEqual(["0@m"]);
});

test("submit names a time in place of notes, and applies none of the requests", () => {
  const { scheduler, started } = open({});
  const requests = [machine, application, member];
  expect(() => scheduler.submit(requests, 1000 as never)).toThrow("`notes` must be a Map");
  scheduler.tick();
  expect(started).toEqual([]);
});

test("a path in place of a store is named", () => {
  expect(() => open({ store: "jobs.db" as never })).toThrow('sqliteStore(path), got "jobs.db"');
});

test("a path in place of a store is named before other mistakes", async () => {
  const options = { store: "jobs.db" as never, queues: "partitions: 5" };
  expect(() => open(options)).toThrow("createScheduler: `store`");
  const pool = openPool({ ...options, machines: [], start: async () => undefined });
  await expect(pool).rejects.toThrow("openPool: `store`");
});

test("a listener for an unknown event is reported", () => {
  const { scheduler, warnings } = open({});
  scheduler.on("releasedAllocation" as never, () => undefined);
  expect(warnings).toEqual([
    'on: unknown event "releasedAllocation"; did you mean releasedAllocations?',
  ]);
});

test("so is one on the scheduler of a pool", async () => {
  const warn = vi.fn();
  const pool = await openPool({ machines: [], start: async () => undefined, warn });
  pool.scheduler.on("respones" as never, () => undefined);
  await pool.close();
  expect(warn.mock.calls).toEqual([['on: unknown event "respones"; did you mean response?']]);
});

test("advance names a misspelled callback, but no other key of the host", () => {
  const { state } = open({}).scheduler;
  const warningsFor = (host: object) => advance(state, {}, state.now, host).response.warnings;
  const callback = () => null;
  const message = 'host: unknown callback "conditionOf" is ignored; did you mean conditionsOf?';
  expect(warningsFor({ conditionOf: callback })).toEqual([
    { code: "UNKNOWN_FIELD", message, request: null },
  ]);
  expect(warningsFor({ close: callback, predicates: [] })).toBeUndefined();
  expect(warningsFor({ conditionOf: callback, conditionsOf: callback })).toBeUndefined();
});

test("a scheduler reports a misspelled callback once", () => {
  const { scheduler, warnings } = open({ callbacks: { conditionOf: () => null } as never });
  scheduler.tick();
  expect(warnings).toEqual([expect.stringContaining("did you mean conditionsOf?")]);
});

test("text in place of the options gives one warning", () => {
  const warn = vi.spyOn(console, "warn").mockImplementation(() => undefined);
  createScheduler("partitions: []" as never);
  const printed = warn.mock.calls.flat();
  warn.mockRestore();
  expect(printed).toEqual([expect.stringContaining('an object, so "partitions: []" is ignored')]);
});

test("a node request without effect is reported, unless it repeats what is known", () => {
  const { scheduler, warnings } = open({});
  scheduler.submit([machine, { ...machine, action: "UPDATE" }]);
  scheduler.submit([{ kind: "node", nodeID: "typo", action: "DECOMMISSION" }]);
  expect(warnings).toEqual(['DECOMMISSION of node "typo" was ignored: UNKNOWN_NODE']);
});

test("allowPreemptOther alone compiles, decodes and survives a restart", () => {
  const preemptionPolicy = { allowPreemptOther: true };
  const requests = [application, { ...anAsk("j", "0", "vcore=1"), preemptionPolicy }];
  const store = new MemoryStore();
  const { scheduler } = open({ store });
  const pure = advance(scheduler.state, { requests }, 0);
  scheduler.submit(requests);
  for (const { state } of [pure, open({ store }).scheduler]) {
    const ask = state.partitions[0]?.applications.get("j")?.asks.get("0");
    expect(ask?.shape.preemptionPolicy).toEqual({ allowPreemptSelf: false, ...preemptionPolicy });
  }
  expect(decodeInput({ requests }).ok).toBe(true);
});

test("an empty queue file is refused, because it would remove the stored jobs", () => {
  const store = new MemoryStore();
  open({ store }).scheduler.submit(jobRequests({ id: "j", each: { vcore: 1 } }));
  expect(() => open({ store, queues: "" })).toThrow("no partitions");
  const { scheduler, started } = open({ store });
  scheduler.submit([machine]);
  expect(started).toEqual(["0@m"]);
});
