// The first letter of a key is its task group, in upper case for a placeholder, and "d" is a driver.
// Keys with "x" are tasks of the application "x" in another queue, and those with "y" belong to "y".

import { listAllocations } from "../../../../src/index.js";
import { aNode, anApplication, anAsk, aRelease } from "../../../../src/testing/index.js";
import { World } from "../queue/world.js";

const each = (keys, build) =>
  keys.split(" ").map((key) => build("xy".includes(key[0]) ? key[0] : "job", key));

export const asks = (keys, gpu = 4, more = {}) =>
  each(keys, (id, key) =>
    anAsk(id, key, `gpu=${gpu}`, {
      ...(id !== "x" && { taskGroupName: key[0].toLowerCase() }),
      placeholder: key[0] < "a",
      originator: key[0] === "d",
      preemptionPolicy: { allowPreemptSelf: true, allowPreemptOther: true },
      ...more,
    }),
  );
export const reported = (keys, nodeID, more = {}) =>
  asks(keys, 4, { kind: "allocation", nodeID, resourcePerAlloc: { gpu: 4 }, ...more });
export const ended = (keys, more = {}) =>
  each(keys, (id, key) => ({ ...aRelease(id, key), ...more }));
export const failed = (keys) => ended(keys, { replacementExpected: true });
export const lost = (nodeID) => ({ kind: "node", action: "DECOMMISSION", nodeID });
export const job = (...fields) => anApplication("job", Object.assign({}, ...fields));
export const announced = (gpu, gangSchedulingStyle = "Hard") => ({
  placeholderAsk: { gpu },
  gangSchedulingStyle,
});
export function declared(minimums, more = {}) {
  const taskGroups = Object.entries(minimums).map(([name, minMember]) => ({ name, minMember }));
  return { gang: { taskGroups, ...more } };
}

/** Nodes n1, n2 and so on with 4 GPUs each. `a` and `b` are the settings of the two queues. */
export class Script extends World {
  unconfirmed = [];

  constructor(nodes, { profile = "batch", a = {}, b = {}, ...options } = {}) {
    const queues = Object.entries({ a, b }).map(([name, queue]) => ({ name, ...queue }));
    const root = { name: "root", submitAcl: "*", queues };
    super({ partitions: [{ name: "default", root }] }, profile, {}, options);
    this.send(Array.from({ length: nodes }, (_, i) => aNode(`n${i + 1}`, "gpu=4")));
    this.send(anApplication("x", { queueName: "root.b", ugi: { user: "x" } }));
  }

  /** Makes one call for each step. A number is a time in seconds to wait for. */
  send(...steps) {
    for (const step of steps) {
      if (typeof step === "number") this.waitUntil(step * 1000);
      else if (step === "confirm") this.request(this.state.now, this.unconfirmed.splice(0));
      else this.request(this.state.now, [step].flat(2));
    }
    return this;
  }

  waitUntil(time) {
    while ((this.response.wakeAt ?? time) < time) this.request(this.response.wakeAt, []);
    this.request(time, []);
  }

  request(now, requests) {
    for (const release of this.at(now, ...requests).response.releasedAllocations)
      if (release.terminationType !== "STOPPED_BY_RM")
        this.unconfirmed.push({ kind: "releaseAllocation", ...release });
  }

  /** The keys of the allocations that were not asked to stop. */
  get running() {
    const stopping = this.unconfirmed.map(({ allocationKey }) => allocationKey);
    const keys = listAllocations(this.state).map(({ allocationKey }) => allocationKey);
    return keys
      .filter((key) => !stopping.includes(key))
      .sort()
      .join(" ");
  }

  get reservation() {
    return this.partition.reservations?.find(({ applicationID }) => applicationID === "job");
  }
}
