import { describe, expect, test } from "vitest";
import { jobRequests, machineRequest } from "../../../../src/host/index.js";
import { advance, checkInvariants, createState } from "../../../../src/index.js";

const queues = [{ name: "a" }, { name: "b", guaranteed: { gpu: 8 } }];
const root = { name: "root", submitAcl: "*", queues };
const config = { partitions: [{ name: "default", preemption: { enabled: true }, root }] };
const node = machineRequest({ name: "n", capacity: { gpu: 8 } });
/** An ask reserves a node only while the cluster has free capacity in sum. */
const drained = { ...node, nodeID: "drained", action: "CREATE_DRAIN" };

const job = (id: string, queue: string, members: number, gpu: number, more = {}) =>
  jobRequests({ id, queue, members, each: { gpu }, ...more });
const tasks = (queue: string, members: number, gpu: number) =>
  job("tasks", queue, members, gpu, { gang: false });
const success = (applicationID: string, allocationKey: string) => ({
  kind: "releaseAllocation",
  applicationID,
  allocationKey,
  terminationType: "STOPPED_BY_RM",
  succeeded: true,
});

/**
 * Plays an hour of requests by second, in which victims stop a second apart and ask again. Returns
 * the number of evictions, and the seconds in which members of the application `gang` start.
 */
function play(options: object, agenda: Record<number, object[]>) {
  let state = createState({ profile: "classic", config, ...options });
  const asks = Object.values(agenda).flat();
  const result = { evictions: 0, starts: [] };
  for (let second = 0, wakeAt = 0; second < 3600; second++) {
    if (!agenda[second] && second * 1000 < wakeAt) continue;
    const next = advance(state, { requests: agenda[second] ?? [] }, second * 1000);
    const { newAllocations, releasedAllocations } = next.response;
    [state, wakeAt] = [next.state, next.response.wakeAt ?? Infinity];
    for (const { applicationID } of newAllocations)
      if (applicationID === "gang") result.starts.push(second);
    for (const [i, victim] of releasedAllocations.filter((each) => each.preemption).entries()) {
      const again = asks.find(
        (ask) =>
          ask.applicationID === victim.applicationID && ask.allocationKey === victim.allocationKey,
      );
      agenda[second + i + 1] = [{ kind: "releaseAllocation", ...victim }, again];
      result.evictions++;
    }
  }
  expect(checkInvariants(state)).toEqual([]);
  return result;
}

describe.each([{}, { profile: "modern" }, { choices: { startGate: "fit" } }])("%j", (options) => {
  test("C-60 a gang starts on its nominated node, although a victim has reserved it", () => {
    const agenda = { 0: [node, ...tasks("root.a", 4, 2)], 60: job("gang", "root.b", 4, 2) };
    expect(play(options, agenda)).toEqual({ evictions: 4, starts: [94, 94, 94, 94] });
  });

  test("C-60 the rest of minResources is held on such a node", () => {
    const [application, driver, ...workers] = job("gang", "root.b", 4, 2, { restart: "member" });
    application.gang.taskGroups[0].minMember = 1;
    application.gang.minResources = { gpu: 8 };
    const agenda = { 0: [node, ...tasks("root.a", 4, 2)], 60: [application, driver], 150: workers };
    expect(play(options, agenda)).toEqual({ evictions: 4, starts: [94, 150, 150, 150] });
  });

  test("C-60 a member of a running gang reclaims the node that it has reserved", () => {
    const [application, first, second] = job("gang", "root.b", 2, 4, { restart: "member" });
    application.gang.taskGroups[0].minMember = 1;
    const agenda = {
      0: [node, drained, application, first, ...tasks("root.a", 1, 4)],
      60: [second],
    };
    expect(play(options, agenda)).toEqual({ evictions: 1, starts: [0, 91] });
  });

  test("C-63 a gang does not wait for the reservation of its own member", () => {
    const agenda = {
      0: [node, drained, ...job("gang", "root.a", 2, 4, { restart: "member" })],
      60: tasks("root.b", 1, 4),
      600: [success("gang", "1")],
    };
    expect(play(options, agenda)).toEqual({ evictions: 1, starts: [0, 0, 600] });
  });
});
