import {
  causesInSteps,
  explainPods,
} from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import type { ScaleUps } from "../../../src/kubernetes/reconcile/scale-up/scale-ups.js";
import type { Shim } from "../../../src/kubernetes/reconcile/shim.js";

/** What an autoscaler is shown after one status update of a replica. */
export function planScaleUps(shim: Shim, scaleUps: ScaleUps) {
  const causes = new Map([...causesInSteps(shim, scaleUps.isWithdrawn)].flat());
  const waiting = explainPods(shim, shim.book.now, causes);
  const buffers = scaleUps.plan(waiting, shim.book.now).filter(({ replicas }) => replicas > 0);
  return { buffers, unschedulable: scaleUps.explain(waiting).filter(({ wantsNode }) => wantsNode) };
}
