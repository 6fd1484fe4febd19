// Two rules that undo each other would keep a cycle going for ever, and freeze the shim: one
// nominates an ask, say, and the other ends that nomination. Counting decisions cannot reveal this,
// because a correct cycle may take thousands without an effect. But a correct cycle gets to other
// jobs, whereas a loop only repeats decisions that it has already taken.

import { describe } from "../../base/fail.js";
import type { Warning } from "../../contract/response.js";
import type { View } from "../../ledger/view.js";
import { type Decision, isStep, subjectOf } from "./decision.js";

/** How often all known decisions may recur in a row. So few steps fit the budget of every shim. */
export const maxRounds = 4;
/** Holders may displace each other `maxDisplacements` times, so only steps count in full. */
const weightOfOthers = 1 / 100;

/** Watches the decisions that one call takes for one partition. */
export class LoopGuard {
  /** The distinct decisions since the last effect. */
  private readonly seen = new Set<string>();
  private effectCount = 0;
  /** The weighted number of decisions since the last new one. */
  private repeats = 0;

  /** Records a decision that has been applied. Returns a warning if the cycle has to be ended. */
  check({ effects }: View, decision: Decision): Warning | undefined {
    const { seen } = this;
    if (effects.length > this.effectCount) {
      this.effectCount = effects.length;
      if (seen.size > 0) seen.clear();
      return undefined;
    }
    const [applicationID = "", key = ""] = subjectOf(decision);
    const name = `${decision.kind} ${applicationID} ${key}`;
    this.repeats = seen.has(name) ? this.repeats + (isStep(decision) ? 1 : weightOfOthers) : 0;
    seen.add(name);
    if (this.repeats < maxRounds * seen.size) return undefined;
    const subject = applicationID && ` for application ${describe(applicationID)}`;
    const cause = `it kept repeating the decision "${decision.kind}"${subject}`;
    const message = `ENDLESS_CYCLE: a scheduling cycle was ended because ${cause}; this is a bug in ganger`;
    return Object.freeze({ code: "ENDLESS_CYCLE", message, request: null });
  }
}
