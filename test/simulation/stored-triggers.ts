// A reservation is planned again only once its row is stale, and a search for victims is repeated
// only after a change. Both triggers are stored, so the reference mode would miss one just as the
// fast path does. These checks force them instead: nothing should then start or be evicted.
import type { Checker } from "./checker/checker.js";
import type { Scenario } from "./scenario.js";
import { settle } from "./settle.js";
import type { Call } from "./simulate.js";
import { renderEffects } from "./timeline.js";

/** Each check builds an index, so only the first calls that have a trigger are checked. */
const maxChecks = 8;

export class ForcedTriggers {
  private left = { stale: maxChecks, changed: maxChecks };
  /** Past usage decays, which can make a victim legal without any change. */
  private readonly hasPastUsage: boolean;

  constructor(
    scenario: Scenario,
    private readonly host,
    private readonly checker: Checker,
  ) {
    this.hasPastUsage = scenario.queues.some(
      ({ properties }) => properties?.["fairshare.halflife"],
    );
  }

  /** @param nextAt  the time of the next call */
  check(state, nextAt: number): void {
    const [{ reservations, applications }] = state.partitions;
    // A held place is expected to start at the time of the plan, so a later plan has a later start.
    const mayMove =
      reservations?.some(({ plannedAt }) => plannedAt < state.now) &&
      [...applications.rows()].some(({ held }) =>
        held?.some(({ purpose }) => purpose === "remainder"),
      );
    if (mayMove) this.checker.excuse("9-stale");
    else if (reservations && this.left.stale-- > 0) {
      const stale = reservations.map((row) => ({ ...row, isStale: true }));
      this.expectNothing("9-stale", state, { reservations: stale }, state.now);
    }
    const retryAt = state.now + state.profile.timing.preemptionRetry;
    if (this.hasPastUsage || retryAt >= nextAt || this.left.changed === 0) return;
    const asks = [...applications.rows()].flatMap(({ asks }) => [...asks.rows()]);
    if (!asks.some(({ soughtAt }) => typeof soughtAt === "number")) return;
    this.left.changed -= 1;
    this.expectNothing("6-changed", state, { changedAt: state.now }, retryAt);
  }

  private expectNothing(check: string, state, fields, at: number): void {
    const forced = { ...state, partitions: [{ ...state.partitions[0], ...fields }] };
    const decided = renderEffects(settle(forced, { at, requests: [] }, this.host).effects);
    this.checker.count(`checked ${check}`);
    if (decided) this.checker.fail(check, `with the trigger forced, it decides: ${decided}`, at);
  }
}

const pastHolders = new WeakMap<Checker, Set<string>>();

/**
 * The exception to promise 8: the slots of a queue are full, and one is used by another holder or
 * by a job whose asks start one by one: a job that is no gang, or a gang that has just grown. The
 * holder may then start later. It may lose its nodes only if the slot has no known time, because the
 * running jobs all have asks that have yet to start.
 */
function mayLackSlot(
  { queues, jobs }: Scenario,
  holder,
  { applications },
  excused: Set<string>,
  hasNodes: boolean,
) {
  return queues.some(({ path, maxApplications }) => {
    const isInside = ({ queue }) => `${queue}.`.startsWith(`${path}.`);
    if (!maxApplications || !isInside(holder)) return false;
    const running = jobs.filter(
      (job) => isInside(job) && applications.get(job.id)?.allocations.size > 0,
    );
    const isExcuse = ({ id, gang, groups }) =>
      excused.has(id) || (!gang && groups.reduce((sum, { count }) => sum + count, 0) > 1);
    const hasKnownEnd = ({ id, gang }) => gang || applications.get(id).asks.size === 0;
    const isAllowed = hasNodes || !running.some(hasKnownEnd);
    return running.length >= maxApplications && running.some(isExcuse) && isAllowed;
  });
}

/** Promise 8 with several holders: neither backfill nor a renewal moves a firm start time. */
export function checkFirmStarts(scenario: Scenario, call: Call, before, after, checker: Checker) {
  const { jobs } = scenario;
  // Shrinking may turn a job into one that runs longer than expected.
  if (jobs.some(({ runs = Infinity, limit = 0 }) => runs > limit)) return;
  const [old, current] = [before, after].map(({ partitions }) => partitions[0].reservations ?? []);
  const nodesOf = (rows, id: string) =>
    rows.find((row) => row.applicationID === id && row.nodes.length > 0);
  const holders = pastHolders.get(checker) ?? new Set<string>();
  pastHolders.set(checker, holders);
  for (const { applicationID, nodes } of old) if (nodes.length > 0) holders.add(applicationID);
  const started = call.effects.flatMap((each) => (each.kind === "newAllocation" ? [each] : []));
  const grown = started
    .map(({ applicationID }) => applicationID)
    .filter((id) => before.partitions[0].applications.get(id)?.allocations.size > 0);
  // An earlier job of a leaf may take the nodes of a later holder if it then starts sooner.
  const gainsTime = (id: string) => {
    const hasStarted = started.some(({ applicationID }) => applicationID === id);
    const row = current.find(({ applicationID }) => applicationID === id);
    const at = hasStarted ? call.at : row && (row.startAt ?? 0);
    const earlier = nodesOf(old, id);
    // The next ask of a job that is no gang has had no start time.
    const isNext = ({ applicationID, allocationKey }) =>
      applicationID === id && allocationKey !== earlier.allocationKey;
    if (earlier?.allocationKey && [...current, ...started].some(isNext)) return true;
    return at < (earlier?.startAt ?? Infinity);
  };
  for (const { applicationID: id, startAt, isFirm, nodes, allocationKey } of old) {
    if (!isFirm || nodes.length === 0 || allocationKey !== null) continue;
    // The optional groups of a running tree rank below every other job.
    if (before.partitions[0].applications.get(id).allocations.size > 0) continue;
    if (
      call.requests.some((each) => each.kind === "removeApplication" && each.applicationID === id)
    )
      continue;
    if (started.some(({ applicationID }) => applicationID === id)) continue;
    const position = jobs.findIndex((job) => job.id === id);
    const isPassed = jobs
      .slice(0, position)
      .some((job) => job.queue === jobs[position].queue && gainsTime(job.id));
    const renewed = nodesOf(current, id);
    const isKept = renewed?.startAt <= startAt;
    const excused = new Set([...holders, ...grown]);
    const isExcused =
      !isKept &&
      (isPassed ||
        mayLackSlot(scenario, jobs[position], after.partitions[0], excused, Boolean(renewed)));
    checker.count(`${isExcused ? "excused" : "checked"} 8-firm${old.length > 1 ? "-several" : ""}`);
    if (isKept || isExcused) continue;
    const [from, to] = [startAt, renewed?.startAt].map((at) => (at ? `${at / 1000} s` : "none"));
    checker.fail("8-firm", `the firm start time of ${id} moves from ${from} to ${to}`, call.at);
  }
}
