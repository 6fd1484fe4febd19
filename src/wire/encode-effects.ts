import type { Effect } from "../core/contract/response.js";
import { callOf, encodeTogether } from "./encode/responses.js";
import type { ResponseEnvelope } from "./response-messages.js";

/** Effects that share one message. */
interface Group {
  readonly call: ResponseEnvelope["call"];
  /** True for acceptances and rejections, which may be batched. */
  readonly open: boolean;
  readonly effects: Effect[];
}

/**
 * Encodes effects as the responses that a YuniKorn shim reads, in sending order. Configuration
 * results have no message.
 */
export function encodeEffects(effects: readonly Effect[]): readonly ResponseEnvelope[] {
  return groupsOf(rejectionsLast(effects)).map((group) =>
    encodeTogether(group.call, group.effects),
  );
}

/** Batches rejected asks after the new allocations, unless an allocation reuses a rejected key. */
function* rejectionsLast(effects: readonly Effect[]): Generator<Effect> {
  const waiting: Effect[] = [];
  const keys = new Set<string>();
  for (const effect of effects) {
    if (effect.kind === "rejectedAllocation") {
      waiting.push(effect);
      keys.add(effect.allocationKey);
      continue;
    }
    const isOther = effect.kind === "newAllocation" && !keys.has(effect.allocationKey);
    if (!isOther && effect.kind !== "updatedApplication") {
      yield* waiting.splice(0);
      keys.clear();
    }
    yield effect;
  }
  yield* waiting;
}

/**
 * Batches adjacent answers of one call. An id appears once per batch, because a shim reads
 * acceptances before rejections.
 */
function groupsOf(effects: Iterable<Effect>): readonly Group[] {
  const groups: Group[] = [];
  const named = new Set<string>();
  for (const effect of effects) {
    const call = callOf[effect.kind];
    if (call === null) continue;
    const last = groups.at(-1);
    const name = nameOf(effect);
    const open = effect.kind.startsWith("accepted") || effect.kind.startsWith("rejected");
    if (open && last?.open && last.call === call && !named.has(name)) {
      last.effects.push(effect);
    } else {
      groups.push({ call, open, effects: [effect] });
      named.clear();
    }
    named.add(name);
  }
  return groups;
}

function nameOf(effect: Effect): string {
  if ("allocationKey" in effect) return effect.allocationKey;
  if ("nodeID" in effect) return effect.nodeID;
  return "applicationID" in effect ? effect.applicationID : "";
}
