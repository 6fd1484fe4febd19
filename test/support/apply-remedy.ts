import { advance } from "../../src/core/advance.js";
import type { HostCallbacks } from "../../src/core/contract/host.js";
import type { Request } from "../../src/core/contract/input.js";
import type { Partition } from "../../src/core/model/partition/partition.js";
import { findGroupLimit, findUserLimit, type Limit } from "../../src/core/model/queue/limit.js";
import type { Queue } from "../../src/core/model/queue/queue.js";
import type { SchedulerState } from "../../src/core/model/state.js";
import type { Change, Remedy } from "../../src/query/explain/explanation.js";

type OfKind<Kind extends Change["kind"]> = Extract<Change, { kind: Kind }>;
type Raise = OfKind<"raise-max"> | OfKind<"raise-max-applications">;

/**
 * The state once all changes of a remedy are made, before anybody is placed.
 *
 * @param applicationID  whom it is to help
 */
export function applyRemedy(
  state: SchedulerState,
  applicationID: string,
  { changes }: Remedy,
  host: HostCallbacks = {},
): SchedulerState {
  return changes.reduce((before, change) => {
    if (change.kind === "raise-max" || change.kind === "raise-max-applications") {
      return reloaded(withQueue(before, change.at.path, (queue) => raised(queue, change)));
    }
    if (change.kind === "start-queue") return started(before, change.path);
    const now = change.kind === "wait" ? change.until : before.now;
    const requests = requestsFor(change, applicationID);
    return advance(before, { requests, maxSteps: 0 }, Math.max(now, before.now), host).state;
  }, state);
}

function requestsFor(change: Change, id: string): readonly Request[] {
  switch (change.kind) {
    case "add-nodes":
      return Array.from({ length: change.count }, (_, i) =>
        nodeOf(`added-${JSON.stringify(change)}-${i}`, change.shape, change.attributes),
      );
    case "provide-node":
      return [nodeOf(change.nodeID, change.shape)];
    case "end-application":
      return [{ kind: "removeApplication", applicationID: change.applicationID }];
    case "submit-asks": {
      const ask = { kind: "ask", applicationID: id, allocationKey: "rest" } as const;
      return [{ ...ask, resourceAsk: change.missing, taskGroupName: "tg", placeholder: true }];
    }
    case "withdraw-asks":
      return change.allocationKeys.map((allocationKey) => {
        const terminationType = "STOPPED_BY_RM";
        return { kind: "releaseAsk", applicationID: id, allocationKey, terminationType };
      });
    case "confirm-releases":
      return change.releases.map((release) => {
        return { kind: "releaseAllocation", terminationType: "PLACEHOLDER_REPLACED", ...release };
      });
    default:
      return [];
  }
}

function nodeOf(
  nodeID: string,
  schedulableResource: OfKind<"add-nodes">["shape"],
  attributes: Readonly<Record<string, string>> = {},
): Request {
  return { kind: "node", nodeID, action: "CREATE", schedulableResource, attributes };
}

function raised(queue: Queue, change: Raise): Queue {
  const { at } = change;
  const { settings } = queue;
  if (at.kind === "queue") {
    const bounds =
      change.kind === "raise-max"
        ? { max: { max: { ...settings.max?.max, [change.resource]: change.to } } }
        : { maxApplications: change.to };
    return { ...queue, settings: { ...settings, ...bounds } };
  }
  const find = at.kind === "user" ? findUserLimit : findGroupLimit;
  const limit = find(settings.limits, at.name ?? "");
  // The remedy names one user or group, so the others keep a limit that they share with it.
  const split = (shared: Limit): Limit[] =>
    ["user", "group"].flatMap((kind) => {
      const names: string[] = shared[`${kind}s`];
      const isUnlisted = kind === at.kind && !names.includes(at.name);
      return names
        .flatMap((name) => (name === "*" && isUnlisted ? [at.name, name] : name))
        .map((name) => ({
          ...(kind === at.kind && name === at.name ? raisedLimit(shared, change) : shared),
          users: [],
          groups: [],
          [`${kind}s`]: [name],
        }));
    });
  const limits = settings.limits.flatMap((one) => (one === limit ? split(one) : one));
  return { ...queue, settings: { ...settings, limits } };
}

/** A reload that changes a quota also releases the reserved quotas, and plans each holder again. */
function reloaded(state: SchedulerState): SchedulerState {
  const release = (row) => ({ ...row, accounts: [], places: [], isStale: true });
  return eachPartition(state, (one) =>
    one.reservations ? { ...one, reservations: one.reservations.map(release) } : one,
  );
}

function raisedLimit(limit: Limit, change: Raise): Limit {
  if (change.kind === "raise-max-applications") return { ...limit, maxApplications: change.to };
  return { ...limit, maxResources: { ...limit.maxResources, [change.resource]: change.to } };
}

function started(state: SchedulerState, path: string): SchedulerState {
  const active = withQueue(state, path, (queue) => ({ ...queue, state: "Active" }));
  return path === "root" ? eachPartition(active, (one) => ({ ...one, state: "Active" })) : active;
}

function withQueue(state: SchedulerState, path: string, change: (queue: Queue) => Queue) {
  return eachPartition(state, (partition) => {
    const queue = partition.queues.get(path);
    if (queue === undefined) return partition;
    return { ...partition, queues: partition.queues.set(path, change(queue)) };
  });
}

function eachPartition(state: SchedulerState, change: (partition: Partition) => Partition) {
  return { ...state, partitions: state.partitions.map(change) };
}
