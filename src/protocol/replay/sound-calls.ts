import * as z from "zod";
import type { Request } from "../../core/contract/input.js";
import type { SchedulerState } from "../../core/model/state.js";
import { isRecordedEffect } from "./recorded-effect.js";
import type { RecordedCall } from "./replayer.js";

const text = z.string();
const object = z.object({});
const member = { applicationID: text, allocationKey: text };

/** The fields without which a request cannot be applied. */
const requiredFields: ReadonlyMap<string, z.ZodType> = new Map<Request["kind"], z.ZodType>([
  ["configure", z.object({ config: object })],
  [
    "node",
    z.object({
      nodeID: text,
      action: text,
      existingAllocations: z.array(z.object(member)).optional(),
    }),
  ],
  ["addApplication", z.object({ applicationID: text, ugi: object })],
  ["ask", z.object({ ...member, resourceAsk: object })],
  ["allocation", z.object({ ...member, nodeID: text, resourcePerAlloc: object })],
]);

/**
 * How many of the first calls show no sign of damage, judged without scheduling: their requests and
 * effects are well-formed, and they allocate only asks and nodes that have been named before. Only
 * a replay can tell whether the next call is damaged or merely unusual.
 */
export function countSoundCalls(start: SchedulerState, calls: readonly RecordedCall[]): number {
  const names = new KnownNames(start);
  const first = calls.findIndex(
    ({ at, requests, effects }) =>
      !(
        Number.isSafeInteger(at) &&
        Array.isArray(requests) &&
        Array.isArray(effects) &&
        requests.every((request) => names.read(request)) &&
        effects.every((effect) => names.explain(effect))
      ),
  );
  return first < 0 ? calls.length : first;
}

/** The nodes and members that a state and later requests name, in any partition. */
class KnownNames {
  private readonly nodes = new Set<string>();
  /** By application. */
  private readonly members = new Map<string, Set<string>>();

  constructor({ partitions }: SchedulerState) {
    for (const { nodes, applications } of partitions) {
      for (const id of nodes.keys()) this.nodes.add(id);
      for (const { id, asks } of applications.rows()) this.addMembers(id, asks.keys());
    }
  }

  /** Adds the names of a request; false if it is malformed. */
  read(request: Request | null): boolean {
    if (typeof request?.kind !== "string") return false;
    if (requiredFields.get(request.kind)?.safeParse(request).success === false) return false;
    if (request.kind === "node") {
      this.nodes.add(request.nodeID);
      for (const { applicationID, allocationKey } of request.existingAllocations ?? [])
        this.members.get(applicationID)?.add(allocationKey);
    }
    if (request.kind === "addApplication") this.addMembers(request.applicationID, []);
    if (request.kind === "ask" || request.kind === "allocation")
      this.members.get(request.applicationID)?.add(request.allocationKey);
    return true;
  }

  /** Whether an effect is well-formed, and allocates nothing unknown. */
  explain(effect: unknown): boolean {
    if (!isRecordedEffect(effect)) return false;
    if (effect.kind !== "newAllocation") return true;
    const { applicationID, allocationKey, nodeID } = effect;
    return this.nodes.has(nodeID) && this.members.get(applicationID)?.has(allocationKey) === true;
  }

  private addMembers(applicationID: string, keys: Iterable<string>): void {
    const known = this.members.getOrInsertComputed(applicationID, () => new Set());
    for (const key of keys) known.add(key);
  }
}
