import { compare } from "../../base/order.js";
import type { Table } from "../../base/table.js";
import type { Millis } from "../../base/time.js";

/** How long a finished application ran. */
export interface PastRun {
  /** 0: it declared no limit. */
  readonly limitMs: Millis;
  readonly runMs: Millis;
}

/** The latest runs of one user, oldest first. Source: B-32. */
export interface RunHistory {
  readonly user: string;
  readonly updatedAt: Millis;
  readonly runs: readonly PastRun[];
}

const maxRunsPerUser = 32;
const maxUsers = 2000;

/** Adds a run. When there are too many users, the tenth that has been idle longest is dropped. */
export function withRun(
  histories: Table<RunHistory>,
  user: string,
  run: PastRun,
  now: Millis,
): Table<RunHistory> {
  const runs = [...(histories.get(user)?.runs ?? []), Object.freeze(run)];
  if (runs.length > maxRunsPerUser) runs.shift();
  const next = histories.set(
    user,
    Object.freeze({ user, updatedAt: now, runs: Object.freeze(runs) }),
  );
  if (next.size <= maxUsers) return next;
  const byAge = [...next.rows()].sort(
    (a, b) => a.updatedAt - b.updatedAt || compare(a.user, b.user),
  );
  return byAge.slice(0, maxUsers / 10).reduce((table, old) => table.delete(old.user), next);
}

/** The mean of the last two runs; undefined with fewer, or if it reaches `capMs`. Source: B-31. */
export function predictWithoutLimit(runs: readonly PastRun[], capMs: Millis): Millis | undefined {
  return runs.length < 2 ? undefined : meanOfLastTwo(runs, capMs);
}

/** The same among the runs with an equal limit, of which one is enough. Source: B-32. */
export function predictWithLimit(runs: readonly PastRun[], limitMs: Millis): Millis | undefined {
  return meanOfLastTwo(
    runs.filter((run) => run.limitMs === limitMs),
    limitMs,
  );
}

function meanOfLastTwo(runs: readonly PastRun[], capMs: Millis): Millis | undefined {
  const last = runs.at(-1);
  if (last === undefined) return undefined;
  const mean = Math.max(1, Math.floor((last.runMs + (runs.at(-2) ?? last).runMs) / 2));
  return mean < capMs ? mean : undefined;
}
