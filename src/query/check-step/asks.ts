import type { Application } from "../../core/model/application/application.js";
import type { Ask } from "../../core/model/application/ask.js";
import { allocationEffects, releasesIn, type Step, type StepRule, survivorsOf } from "./step.js";

/**
 * Checks that an ask ends in one way only, and does not vanish without an effect in a profile that
 * reports withdrawals.
 */
function* asksEndOnce(step: Step): Iterable<string> {
  for (const { before, after } of survivorsOf(step)) {
    for (const ask of before.asks.rows()) {
      const violation = violationOf(outcomeOf(step, ask, after), step);
      if (violation !== undefined) yield `I-22 ${before.id} ${ask.key} ${violation}`;
    }
  }
}

/** The rules about asks. */
export const askRules: readonly StepRule[] = [asksEndOnce];

/** The outcome of an ask, according to the new state and to the effects. */
interface AskOutcome {
  readonly stays: boolean;
  readonly placed: boolean;
  readonly reportedPlaced: boolean;
  readonly reportedDropped: boolean;
}

/** Finds an ask's outcome. The last argument is its application after the step. */
function outcomeOf(step: Step, ask: Ask, { id, asks, allocations }: Application): AskOutcome {
  const reported = allocationEffects(step, id, ask.key);
  const droppedBefore = reported[0] ?? step.response.effects.length;
  const dropped = [
    ...releasesIn(step, "releasedAllocationAsks"),
    ...releasesIn(step, "releasedAllocations").filter(
      // Some profiles release asks like allocations. After placement, it means the allocation.
      ({ terminationType, at }) => terminationType === "TIMEOUT" && at < droppedBefore,
    ),
  ].filter((release) => release.applicationID === id && release.allocationKey === ask.key);
  return {
    stays: asks.get(ask.key)?.shape.arrival === ask.shape.arrival,
    placed: allocations.get(ask.key)?.shape.arrival === ask.shape.arrival,
    reportedPlaced: reported.length > 0,
    reportedDropped: dropped.length > 0,
  };
}

function violationOf(
  { stays, placed, reportedPlaced, reportedDropped }: AskOutcome,
  step: Step,
): string | undefined {
  if (stays && reportedPlaced) return "was reported to be allocated and is still asked for";
  if (stays && reportedDropped) return "was reported to be dropped and is still asked for";
  if (placed && reportedDropped) return "was reported to be dropped and is allocated";
  const { askReleases, releaseAllTakesAsks } = step.profile.choices;
  const silent = askReleases === "as-releases" || releaseAllTakesAsks;
  const ended = placed || reportedPlaced || reportedDropped;
  return stays || ended || silent ? undefined : "vanished without an effect";
}
