// A shim that has lost its state reports what exists to a new one. A placeholder gang must then be
// the gang that it was: other work starts, and victims are chosen, as without the restart.
import { describe, expect, test } from "vitest";
import { advance, checkInvariants, createState } from "../../src/index.js";
import { dice, hour, minute, range, seeds } from "../batch/support/cluster.js";
import { fewerInCI, slow, testMany } from "../support/tiers.js";

const node = (nodeID, gpu) => ({
  kind: "node",
  action: "CREATE",
  nodeID,
  schedulableResource: { gpu },
});
const application = (applicationID, gpu, more = {}) => ({
  kind: "addApplication",
  applicationID,
  queueName: "root.work",
  ugi: { user: "ada" },
  ...(gpu > 0 && { placeholderAsk: { gpu }, gangSchedulingStyle: "Hard" }),
  ...more,
});
const ask = (applicationID, allocationKey, gpu, taskGroupName = "", placeholder = false) => ({
  kind: "ask",
  applicationID,
  allocationKey,
  resourceAsk: { gpu },
  taskGroupName,
  placeholder,
  preemptionPolicy: { allowPreemptSelf: true, allowPreemptOther: true },
});
const gang = (id, count, gpu) => [
  application(id, count * gpu),
  ...range(count).map((i) => ask(id, `${id}-ph${i}`, gpu, "g", true)),
];
const owner = (gpu) => [
  application("owner", 0, { queueName: "root.owner" }),
  ask("owner", "o", gpu),
];
const lose = (nodeID) => ({ kind: "node", action: "DECOMISSION", nodeID });

/** Confirms each release at once, and remembers what it would report. */
class Shim {
  now = 0;
  log = [];
  known = [];
  pending = new Map();
  placed = new Map();

  constructor(profile, quota?) {
    const queues = [
      { name: "work", ...(quota && { max: { gpu: quota } }) },
      { name: "owner", guaranteed: { gpu: 8 } },
    ];
    const root = { name: "root", submitAcl: "*", queues };
    const config = { partitions: [{ name: "default", preemption: { enabled: true }, root }] };
    this.state = this.empty = createState({ config, profile });
  }

  send(...requests) {
    for (const request of requests) {
      if (request.kind === "ask") this.pending.set(request.allocationKey, request);
      else if (request.kind !== "releaseAllocation") this.known.push(request);
    }
    const { state, response } = advance(this.state, { requests }, this.now, { warn() {} });
    Object.assign(this, { state, wakeAt: response.wakeAt });
    expect(checkInvariants(state)).toEqual([]);
    const confirmations = response.effects.flatMap((effect) => this.receive(effect));
    return confirmations.length > 0 ? this.send(...confirmations) : this;
  }

  receive({ kind, allocationKey: key, nodeID, releases = [] }) {
    if (kind === "newAllocation" && this.pending.has(key)) {
      const { resourceAsk: resourcePerAlloc, kind: _, ...member } = this.pending.get(key);
      this.placed.set(key, { ...member, resourcePerAlloc, nodeID, placedAt: this.now });
      this.pending.delete(key);
      this.log.push(`${this.now} ${key} starts on ${nodeID}`);
    }
    return releases.flatMap(({ applicationID, allocationKey, terminationType }) => {
      this.log.push(`${this.now} ${allocationKey} ${terminationType}`);
      this.pending.delete(allocationKey);
      const isRequested = this.placed.delete(allocationKey) && terminationType !== "STOPPED_BY_RM";
      return isRequested
        ? { kind: "releaseAllocation", applicationID, allocationKey, terminationType }
        : [];
    });
  }

  wait(ms) {
    const until = this.now + ms;
    while ((this.wakeAt ?? Infinity) <= until) Object.assign(this, { now: this.wakeAt }).send();
    return Object.assign(this, { now: until });
  }

  restart(hasRealFirst = false) {
    const placed = [...this.placed.values()].map((each) => ({ kind: "allocation", ...each }));
    if (hasRealFirst) placed.sort((a, b) => a.placeholder - b.placeholder);
    this.state = this.empty;
    return this.send(...this.known.splice(0), ...placed, ...this.pending.values());
  }

  count(id) {
    return [...this.placed.values()].filter(({ applicationID }) => applicationID === id).length;
  }

  get charges() {
    return [...this.state.partitions[0].queues.rows()].map(({ path, allocated }) => [
      path,
      allocated,
    ]);
  }
}

/** The requests of a gang's life, one for each quiet point, and what other work does afterwards. */
function draw(seed) {
  const { int, pick, oneIn } = dice(seed);
  const groups = range(int(1, 2)).map((i) => ({
    name: `g${i}`,
    minMember: int(1, 3),
    gpu: int(2, 4),
  }));
  const members = groups.flatMap((group) => Array(group.minMember).fill(group));
  const total = members.reduce((sum, { gpu }) => sum + gpu, 0);
  const taskGroups = groups.map(({ gpu: _, ...group }) => group);
  // The total cannot tell surplus from members that are smaller, or that stand for ended ones.
  const variant = pick("plain", "declared", "surplus", "smaller", "success");
  const declaration = {
    gangSchedulingStyle: pick("Hard", "Hard", "Soft"),
    ...(variant === "declared" && { gang: { taskGroups } }),
  };
  const real = ({ name, gpu }, i) => ask("a", `r${i}`, gpu - Number(variant === "smaller"), name);
  const later = [...members, ...(variant === "surplus" ? groups : [])].map(real);
  const success = {
    applicationID: "a",
    allocationKey: "r0",
    terminationType: "STOPPED_BY_RM",
    succeeded: true,
  };
  if (variant === "success" && members.length > 1)
    later.splice(int(2, later.length), 0, { kind: "releaseAllocation", ...success });
  const nodes = range(members.length + int(0, 2)).map((i) => node(`n${i}`, 4));
  return {
    quota: oneIn(2) ? total + int(0, 4) : undefined,
    hasRealFirst: oneIn(2),
    life: [
      [...nodes, application("a", total, declaration)],
      ...members.map(({ name, gpu }, i) => [ask("a", `p${i}`, gpu, name, true)]),
      ...later.map((request) => [request]),
    ],
    rival: gang("b", int(1, 2), 2),
    trouble: pick(owner(4), [lose(pick(...nodes).nodeID)]),
  };
}

describe.each(["classic", "modern", "batch"])("G-87 %s", (profile) => {
  testMany(fewerInCI(seeds(60)))(
    "a restart at any quiet point changes nothing: seed %i",
    slow,
    (seed) => {
      const { quota, hasRealFirst, life, rival, trouble } = draw(seed);
      const play = (cut, restarts) => {
        const shim = new Shim(profile, quota);
        for (const requests of life.slice(0, cut)) shim.send(...requests);
        const { charges } = restarts ? shim.restart(hasRealFirst) : shim;
        shim.wait(1000).send(...rival);
        for (const requests of life.slice(cut)) shim.wait(1000).send(...requests);
        shim
          .wait(minute)
          .send(...trouble)
          .wait(hour);
        return { charges, log: shim.log.sort() };
      };
      for (let cut = 1; cut <= life.length; cut++)
        expect(play(cut, true), `after step ${cut}`).toEqual(play(cut, false));
    },
  );
});

const twoReal = [ask("a", "r0", 2, "g"), ask("a", "r1", 2, "g")];

test.each([
  ["classic", undefined],
  ["batch", 12],
])("G-87 a recovered, half-replaced gang is charged once: %s", (profile, quota) => {
  const shim = new Shim(profile, quota).send(node("n", 20), ...gang("a", 4, 2)).send(...twoReal);
  expect(
    shim
      .restart()
      .send(...gang("b", 2, 2))
      .count("b"),
  ).toBe(2);
});

test.each([
  ["is preempted whole", owner(2)],
  ["gives up the rest after losing a node", [lose("m")]],
])("G-87 a recovered Hard gang %s", (_, trouble) => {
  const shim = new Shim("batch").send(node("n", 2), node("m", 2), ...gang("a", 2, 2));
  expect(
    shim
      .send(...twoReal)
      .restart()
      .count("a"),
  ).toBe(2);
  expect(
    shim
      .send(...trouble)
      .wait(hour)
      .count("a"),
  ).toBe(0);
});
