import { expect, test, vi } from "vitest";
import {
  type CreateSchedulerOptions,
  createScheduler,
  jobRequests,
  machineRequest,
  type QueuesFile,
} from "../../src/host/index.js";
import { ManualClock, MemoryStore, resources } from "../../src/testing/index.js";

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
