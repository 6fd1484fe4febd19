import type { Millis } from "../../../core/base/time.js";
import type { HostCallbacks } from "../../../core/contract/host.js";
import type { SchedulerState } from "../../../core/model/state.js";
import { type Fit, findPartialGangs } from "../../../query/partial-gangs.js";
import { type ClusterBook, markDirty } from "../../cache/cluster-book.js";
import { type Application, firstOf } from "../../cache/entries.js";
import { isSchedulable } from "../../cache/pod-state.js";
import { groupApplicationID } from "../../objects/declarations/pod-group-spec.js";
import { reportTimeout } from "../reports/decisions.js";
import { ungrouped } from "./core-group.js";

/**
 * The least time between two checks. A check tries to place every pending gang, which is too costly
 * for each change of a pod.
 */
const checkIntervalMs = 1000;

const reason = "its gang did not fit on the nodes within its placeholder timeout";

/**
 * The placeholder timeouts of the start gate `quota`. The core allocates a declared gang whole, so
 * its own timeout never starts for one that fits only in part. This one runs from the moment when
 * the gate would have allocated the gang's first placeholder.
 */
export class GateTimeouts {
  /** When `check` must be called even if nothing changes; null: never. */
  wakeAt: Millis | null = null;
  /** The running timeouts, by application ID, which another application may reuse. */
  private running = new Map<string, { readonly app: Application; readonly dueAt: Millis }>();
  private checkedAt = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly book: ClusterBook,
    private readonly host: HostCallbacks,
  ) {}

  /**
   * Starts, cancels and fires timeouts. The core must be up to date with the book.
   *
   * @returns whether one has fired, so that the book must be reconciled
   */
  check(state: SchedulerState): boolean {
    const { book } = this;
    if (book.settings.startGate !== "quota") return false;
    const { now, applications } = book;
    const ids = [...applications.values()].filter(isPending).map(({ id }) => id);
    const nextCheckAt = Math.min(this.checkedAt + checkIntervalMs, this.nextDueAt());
    if (ids.length > 0 && now < nextCheckAt) {
      this.wakeAt = nextCheckAt;
      return false;
    }
    if (ids.length > 0) this.checkedAt = now;
    for (const [id, { app }] of this.running)
      if (applications.get(id) !== app) this.running.delete(id);
    const partial = this.findPartial(state, ids);
    const before = this.running;
    this.running = new Map();
    for (const [id, fit] of partial) {
      const app = applications.get(id);
      const timeoutMs = book.partition?.applications.get(id)?.submission.placeholderTimeoutMs;
      if (app === undefined || timeoutMs === undefined) continue;
      const dueAt = before.get(id)?.dueAt ?? now + timeoutMs;
      if (dueAt > now) this.running.set(id, { app, dueAt });
      else timeOut(book, app, fit);
    }
    this.wakeAt = this.running.size === 0 ? null : this.nextDueAt();
    return this.running.size < partial.size;
  }

  private findPartial(state: SchedulerState, ids: readonly string[]): ReadonlyMap<string, Fit> {
    const { book } = this;
    const timed = ids.filter((id) => hasTimeout(book.applications.get(id)));
    if (timed.length === 0) return new Map();
    const candidates = { ids: timed, admitted: this.running, ignoredGroup: ungrouped };
    return findPartialGangs(state, candidates, this.host);
  }

  private nextDueAt(): Millis {
    let next = Number.POSITIVE_INFINITY;
    for (const { dueAt } of this.running.values()) next = Math.min(next, dueAt);
    return next;
  }
}

function isPending({ submission, hasStarted, members }: Application): boolean {
  return submission?.plan != null && !hasStarted && members.size > 0;
}

/**
 * Whether a gang can time out. Only YuniKorn task groups and plain Kubernetes PodGroups do: other
 * schedulers let a gang wait, and single pods would lose their topology request.
 */
function hasTimeout(app: Application | undefined): boolean {
  const { declaration, gang, isTree } = app?.submission?.plan ?? {};
  if (app === undefined || declaration === undefined) return false;
  if ([declaration, ...declaration.taskGroups].some(({ topology }) => topology)) return false;
  const first = firstOf(app);
  const isKueue =
    app.id === groupApplicationID(first.namespace, first.taskGroupName ?? "", "kueue");
  return !isKueue && first.podGroupFormat === undefined && !isTree && !gang?.implied;
}

/**
 * Fires a timeout. A Hard gang fails, unless only its driver lacks a node. Any other continues as
 * single pods.
 */
function timeOut(book: ClusterBook, app: Application, fit: Fit): void {
  const fails = app.submission?.plan?.gang.style === "Hard" && fit !== "all";
  app.hasTimedOut = !fails;
  reportTimeout(book, app.id, `${reason}, so it ${fails ? "fails" : "continues as single pods"}`);
  for (const pod of app.members) {
    markDirty(book, pod);
    if (!fails || !isSchedulable(book, pod)) continue;
    pod.releaseType = "TIMEOUT";
    book.actions.push({ kind: "fail", pod: pod.facts, reason });
  }
}
