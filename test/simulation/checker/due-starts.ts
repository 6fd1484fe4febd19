import type { JobSpec } from "../scenario.js";
import type { Check, Checker } from "./checker.js";
import { hasMinimum, second } from "./cluster.js";

/** A job of a focused seed that is `due` runs with its whole minimum at that time. */
export function dueStarts(checker: Checker, specs: JobSpec[]): Check {
  const { cluster } = checker;
  return {
    rest(until) {
      for (const { id, due } of specs) {
        const job = cluster.jobs.get(id);
        if (!job || !due || cluster.now > due.at * second || until <= due.at * second) continue;
        checker.verify(due.check, !hasMinimum(job, cluster.running) && `${id} still waits`);
      }
    },
  };
}
