// Answers which waiting jobs get no reservation because services are in their way. A service never
// ends, so the core cannot promise its capacity to a job, and later jobs may pass that job.

import type { HostCallbacks } from "../core/contract/host.js";
import { isService } from "../core/model/application/service.js";
import type { SchedulerState } from "../core/model/state.js";
import { findAsk } from "./explain/find-ask.js";
import { lookInto } from "./look-into.js";
import { demandFor } from "./obstacles/describe-failure.js";
import { whyNoReservation } from "./obstacles/reservations.js";

/**
 * About how many nodes and allocations one call may visit. The check of one job visits them all.
 */
const visitsPerCall = 30_000;

/**
 * Checks the waiting jobs of the first partition. On a large cluster the jobs take turns, and those
 * that are not checked keep their earlier answer.
 *
 * @param earlier  the result of the previous call
 * @param nodeCount  the size of the cluster, which limits how many jobs are checked
 * @param host  the same callbacks as for `advance`
 * @returns by application ID, whether services are in its way; the jobs to check next come first
 */
export function checkServices(
  state: SchedulerState,
  earlier: ReadonlyMap<string, boolean>,
  nodeCount: number,
  host: HostCallbacks,
): ReadonlyMap<string, boolean> {
  return lookInto(state, host, (view) => {
    const apps = [...(view.partitions[0]?.applications.values() ?? [])];
    if (!apps.some((app) => app.realCount > 0 && isService(app.submission))) return new Map();
    const waiting = apps.filter((app) => app.pendingCount > 0 && app.reservation === null);
    const ids = new Set(waiting.map(({ submission }) => submission.id));
    const answers = new Map([...earlier].filter(([id]) => ids.has(id)));
    for (const id of ids) if (!answers.has(id)) answers.set(id, false);
    const visits = apps.reduce((sum, { realCount }) => sum + realCount, nodeCount);
    const due = [...answers.keys()].slice(0, Math.ceil(visitsPerCall / visits));
    for (const applicationID of due) {
      const ask = findAsk(view, { applicationID })?.ask;
      const services = ask && whyNoReservation(view, demandFor(view, ask), true).services;
      // Deleting the entry first moves the job to the end of the turns.
      answers.delete(applicationID);
      answers.set(applicationID, services !== undefined);
    }
    return answers;
  });
}
