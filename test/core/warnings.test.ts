import { expect, test, vi } from "vitest";
import { Scheduler } from "../../src/host/index.js";
import {
  advance,
  createState,
  hash,
  headroom,
  type Request,
  type SchedulerState,
  type StartOptions,
} from "../../src/index.js";
import { decodeConfig } from "../../src/protocol/config/index.js";
import { restore, snapshot } from "../../src/protocol/index.js";
import {
  aConfig,
  aGang,
  aNode,
  anApplication,
  anAsk,
  aPlaceholder,
  aRelease,
  ManualClock,
} from "../../src/testing/index.js";
import { slow } from "../support/tiers.js";

const config = aConfig("root.a max vcore=4000");
const batch = createState({ config, profile: "batch" });
const taskGroups = [{ name: "worker", minMember: 1 }];
const [node, app] = [aNode("n", "gpu=8"), anApplication("job", { gang: { taskGroups } })];
const ask = anAsk("job", "k", "gpu=1", { taskGroupName: "worker" });

const call = (requests: object[], state = batch) =>
  advance(state, { requests: requests as Request[] }, 0);
const withQueue = (fields: object) => ({
  partitions: [{ name: "default", root: { name: "root", queues: [{ name: "a", ...fields }] } }],
});

test.each<[RegExp, ...object[]]>([
  [/gang: unknown field "topolgy".*mean topology/, { ...app, gang: { taskGroups, topolgy: {} } }],
  [
    /taskGroups.topology: .*"require".*mean required/,
    { ...app, gang: { taskGroups: [{ ...taskGroups[0], topology: { require: "rack" } }] } },
  ],
  [/"queue".*queueName/, { ...app, queue: "root.a" }],
  [/"labels".*attributes/, { ...node, labels: {} }],
  [/"nodeID"/, app, { ...ask, nodeID: "n" }],
  [/mean allowPreemptOther/, app, { ...ask, preemptionPolicy: { allowPreemptOthers: true } }],
  [
    /"workers" is not declared.*towards the gang.*mean worker/,
    app,
    { ...ask, taskGroupName: "workers" },
  ],
  [/"worker" is not declared.*addApplication.gang/, anApplication("job"), ask],
  [/"worker" is not declared/, aGang("job", "gpu=1"), aPlaceholder("job", "p", "gpu=1", "x"), ask],
  [/without a taskGroupName/, app, aPlaceholder("job", "p", "gpu=1", "")],
  [/gangSchedulingStyle "soft".*mean Soft/, { ...app, gangSchedulingStyle: "soft" }],
  [/terminationType "DONE"/, { ...aRelease("job", "k"), terminationType: "DONE" }],
  [/action "ADD"/, { ...node, action: "ADD" }],
  [/64 millicores.*64000/, aNode("n1", "vcore=64"), aNode("n2", "vcore=64")],
  [/"resources".*decodeConfig/, { kind: "configure", config: withQueue({ resources: {} }) }],
])("requests give the warning %s", (message, ...requests) => {
  expect(call(requests).response.warnings).toMatchObject([
    { message: expect.stringMatching(message) },
  ]);
});

test("correct requests give no warning, even with an effect spread into them", () => {
  const { state, response } = call([node, app, ask]);
  const release = { ...response.newAllocations[0], ...aRelease("job", "k") };
  expect(response.warnings).toBeUndefined();
  expect(call([release], state).response.warnings).toBeUndefined();
  expect(call([{ ...release, succeded: true }], state).response.warnings).toHaveLength(1);
});

test("a scheduler prints each warning once, such as for gangs outside batch", () => {
  const warn = vi.spyOn(console, "warn").mockImplementation(() => undefined);
  const scheduler = new Scheduler({ config, profile: "classic" }, { clock: new ManualClock() });
  for (const applicationID of ["a", "b"]) scheduler.submit([{ ...app, applicationID }]);
  const printed = warn.mock.calls.flat();
  warn.mockRestore();
  expect(printed).toEqual([expect.stringMatching(/"classic".*"batch" \(application "a"\)/)]);
});

test("a warn callback that throws loses no effect", () => {
  const warn = (message: string) => expect.unreachable(message);
  const scheduler = new Scheduler(
    { config, profile: "classic" },
    { clock: new ManualClock(), warn },
  );
  const onAllocation = vi.fn();
  scheduler.on("newAllocation", onAllocation);
  expect(() => scheduler.submit([node, app, ask])).toThrow("batch");
  expect(onAllocation).toHaveBeenCalledOnce();
});

test("both spellings remove a node, and another action is named", () => {
  for (const action of ["DECOMMISSION", "DECOMISSION"]) {
    expect(call([node, { ...node, action }]).state.partitions[0]?.nodes.size).toBe(0);
  }
  expect(() => call([node, { ...node, action: "REMOVE" }])).toThrow(/request.action.*"REMOVE"/);
});

test.each<[RegExp, object]>([
  [/"profil".*mean profile/, { profil: "batch" }],
  [/choices: .*"backFill".*mean backfill/, { choices: { backFill: false } }],
  [/choices.backfill .*"no" counts as true/, { choices: { backfill: "no" } }],
  [/timing: .*mean gangPatienceMs/, { timing: { gangPatience: 1 } }],
  [/evictions: .*mean perCall/, { evictions: { percall: 1 } }],
  [/caps: .*"queues"/, { caps: { queues: 1 } }],
  [/"resources".*max and guaranteed/, { config: withQueue({ resources: { max: { gpu: 8 } } }) }],
  [/mean submitAcl/, { config: withQueue({ submitacl: "*" }) }],
  [/max.memory .*"4Gi" is ignored/, { config: withQueue({ max: { memory: "4Gi" } }) }],
  [/mean preemption.delay/, { config: withQueue({ properties: { "premption.delay": "1s" } }) }],
  [/set priorityPolicy/, { config: withQueue({ properties: { "priority.policy": "fence" } }) }],
])("start options give the warning %s", (message, options) => {
  const warn = vi.fn();
  createState({ config, warn, ...options });
  expect(warn.mock.calls).toEqual([[expect.stringMatching(message)]]);
});

test("the form of queues.yaml is referred to decodeConfig, which names a misspelling", () => {
  const file = {
    partitions: [
      { queues: [{ name: "a", submitacl: "*", properties: { "fairshare.wieght": 2 } }] },
    ],
  };
  const options: object = { config: file };
  expect(() => createState({ config, ...options })).toThrow(/`root`.*decodeConfig/);
  expect(decodeConfig(file)).toMatchObject({ warnings: [{ code: "WARN_PROPERTY_NAME" }] });
});

test("headroom names an unknown queue", () => {
  expect(() => batch.partitions.map((one) => headroom(one, "root.x"))).toThrow(
    /^unknown queue "root.x"/,
  );
});

/** Copies of a value in which one part is replaced, or has an unknown key. */
function* mistakesIn(value: unknown): Generator<unknown> {
  yield* [undefined, null, -1, 0.5, 2 ** 60, Number.NaN, "7", "x", "", true, [], {}];
  if (typeof value === "string") yield "x".repeat(100_000);
  if (typeof value !== "object" || value === null) return;
  if (!Array.isArray(value)) yield { ...value, unknown: 1 };
  for (const [key, field] of Object.entries(value)) {
    for (const wrong of mistakesIn(field)) {
      yield Object.assign(Array.isArray(value) ? [] : {}, value, { [key]: wrong });
    }
  }
}

test("restore accepts whatever createState accepts", slow, () => {
  const decoded = decodeConfig(`partitions:
    - topologylevels: [rack]
      nodesortpolicy: { type: fair, resourceweights: { gpu: 1 } }
      placementrules: [{ name: user, filter: { users: [u] }, parent: { name: fixed, value: a } }]
      queues:
        - name: a
          parent: true
          resources: { max: { gpu: 8, disk: 1 }, guaranteed: { gpu: 1 } }
          properties: { fairshare.weight: 2, preemption.delay: 1s }
          childtemplate: { resources: { max: { gpu: 1 } }, properties: { priority.offset: 1 } }
          limits: [{ users: [u], maxresources: { gpu: 1 } }]`);
  if (!decoded.ok) throw new Error(JSON.stringify(decoded.issues));
  const { name: profile, ...settings } = batch.profile;
  let accepted = 0;
  for (const options of mistakesIn({
    config: decoded.config,
    checksum: "",
    profile,
    ...settings,
  })) {
    let state: SchedulerState;
    try {
      state = createState({ ...(options as StartOptions), warn: () => undefined });
    } catch (error) {
      expect(String(error)).toContain("createState");
      continue;
    }
    accepted += 1;
    const restored = restore(snapshot(state));
    expect
      .soft(restored.ok ? hash(restored.state) : JSON.stringify(restored.issues))
      .toBe(hash(state));
  }
  expect(accepted).toBeGreaterThan(1000);
});

test("asks that all lack their gang's task group are reported, but a lone driver is not", () => {
  const pair = { ...app, gang: { taskGroups: [{ name: "worker", minMember: 2 }] } };
  const [first, second] = [anAsk("job", "0", "gpu=8"), anAsk("job", "1", "gpu=8")];
  const { response } = call([node, pair, first, second]);
  expect(response.newAllocations).toEqual([]);
  expect(response.warnings).toMatchObject([{ message: expect.stringContaining("taskGroupName") }]);
  expect(call([node, pair, first]).response.warnings).toBeUndefined();
  expect(call([node, pair, first, second, ask]).response.warnings).toBeUndefined();
});
