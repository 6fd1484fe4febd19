import {
  type AddApplication,
  type AllocationAsk,
  advance,
  createState,
  type HostCallbacks,
  type Request,
  type SchedulerState,
  type TopologyRequest,
} from "../../src/index.js";
import { aConfig, aNode, anApplication, anAsk } from "../../src/testing/index.js";

export const hour = 3_600_000;

/** An empty `batch` scheduler, by default with the leaves `root.a` and `root.b`. */
export function batch(...queues: string[]): SchedulerState {
  return createState({
    profile: "batch",
    config: aConfig(...(queues.length > 0 ? queues : ["root.a", "root.b"])),
  });
}

/** Nodes of one rack, each with the given number of GPUs. */
export function rack(name: string, ...gpus: number[]): Request[] {
  return gpus.map((gpu, i) => aNode(`${name}-${i}`, `gpu=${gpu}`, { attributes: { rack: name } }));
}

interface GangOptions extends Partial<Omit<AddApplication, "kind">> {
  readonly minMember?: number;
  readonly topology?: TopologyRequest;
  readonly ask?: Partial<Omit<AllocationAsk, "kind">>;
}

/** A declared gang and its asks, each for the given number of GPUs. */
export function gang(
  id: string,
  gpus: readonly number[],
  { minMember = gpus.length, topology, ask, ...more }: GangOptions = {},
): Request[] {
  return [
    anApplication(id, {
      gang: { taskGroups: [{ name: "w", minMember }], ...(topology && { topology }) },
      ...more,
    }),
    ...gpus.map((gpu, i) => anAsk(id, `${id}-${i}`, `gpu=${gpu}`, { taskGroupName: "w", ...ask })),
  ];
}

/** The state after one call. */
export function submit(
  state: SchedulerState,
  requests: readonly (Request | Request[])[],
  now = state.now,
  host: HostCallbacks = {},
): SchedulerState {
  return advance(state, { requests: requests.flat() }, now, host).state;
}

/** The keys of the allocations of an application. */
export function allocatedKeys({ partitions }: SchedulerState, id: string): string[] {
  return [...(partitions[0]?.applications.get(id)?.allocations.keys() ?? [])];
}
