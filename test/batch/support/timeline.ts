import { expect } from "vitest";
import { advance, checkInvariants, createState, listAllocations } from "../../../src/index.js";
import { amount } from "./cluster.js";
import { configOf } from "./shared-cluster.js";

// Keys that start with "r" belong to the application "rival", and the others to "job". Those with
// "p" are placeholders. By default a member is in the task group "w", and fills a node of 8 GPUs.
const preemptionPolicy = { allowPreemptSelf: true, allowPreemptOther: true };
const each = (names, fields) =>
  names.split(" ").map((name) => {
    const [allocationKey, nodeID] = name.split("@");
    const applicationID = name[0] === "r" ? "rival" : "job";
    return {
      applicationID,
      allocationKey,
      nodeID,
      placeholder: name[0] === "p",
      preemptionPolicy,
      ...fields,
    };
  });
const submission = { kind: "addApplication", queueName: "root.a", ugi: { user: "ada" } };
export const adds = (applicationID, more?) => ({ ...submission, applicationID, ...more });
export const asks = (keys, size = 8, taskGroupName = "w", more = {}) =>
  each(keys, { kind: "ask", resourceAsk: amount(size), taskGroupName, ...more });
export const runs = (names, size = 8, taskGroupName = "w", more = {}) =>
  each(names, { kind: "allocation", resourcePerAlloc: amount(size), taskGroupName, ...more });
export const ends = (keys, terminationType = "STOPPED_BY_RM", more = {}) =>
  each(keys, { kind: "releaseAllocation", terminationType, ...more });
export const fails = (keys, type?) => ends(keys, type, { replacementExpected: true });
export const drain = (nodeID) => ({ kind: "node", action: "DRAIN_NODE", nodeID });
export const update = (nodeID, fields) => ({ kind: "node", action: "UPDATE", nodeID, ...fields });
export const closes = (nodeID, seconds, evict = false, more = {}) =>
  update(nodeID, { windows: [{ startAt: seconds * 1000, evict, ...more }] });
export const declared = (minMember, more?) => ({
  gang: { taskGroups: [{ name: "w", minMember }], ...more },
});
export const refusing = (key, ...ids) => ({
  predicate: (ask, node) => ask.key !== key || !ids.includes(node.id) || "refused",
});

/**
 * Sends the requests among `steps`, and confirms no release by itself. A number among them ends a
 * call, and waits until that second. `models` has the flavor of each node: n1, n2 and so on.
 */
export function play({ job, queue, host, models = ["fast"], ...options }, ...steps) {
  const flavors = ["fast", "slow"].map((name) => ({ name, nodelabels: { model: name } }));
  const flavored = models.includes("slow") && { flavors, flavorresources: ["gpu"] };
  const config = configOf({ a: { ...queue } }, {}, flavored);
  const node = { action: "CREATE", schedulableResource: { gpu: 8, vcore: 8 } };
  const requests = [
    ...models.map((model, i) => update(`n${i + 1}`, { ...node, attributes: { model } })),
    adds("rival"),
    adds("job", job),
  ];
  let [state, now, response] = [createState({ config, profile: "batch", ...options }), 0];
  const call = (at) => {
    ({ state, response } = advance(state, { requests: requests.splice(0) }, at, host));
    expect(checkInvariants(state)).toEqual([]);
    expect(response.effects.filter(({ kind }) => kind.startsWith("rejected"))).toEqual([]);
  };
  for (const step of steps.flat(Infinity)) {
    if (typeof step !== "number") requests.push(step);
    else {
      call(now);
      now = step * 1000;
      while ((response.wakeAt ?? now) < now) call(response.wakeAt);
    }
  }
  call(now);
  const application = state.partitions[0].applications.get("job");
  const members = listAllocations(state).map((one) => `${one.allocationKey}@${one.nodeID}`);
  const places = (application?.held ?? []).map(({ shape, nodeID }) => `(${shape.key}@${nodeID})`);
  /** Such as "a@n1 (b@n2)": a is allocated on n1, and the place of b is held on n2. */
  const layout = [...members.sort(), ...places.sort()].join(" ");
  return { state, response, application, layout };
}
