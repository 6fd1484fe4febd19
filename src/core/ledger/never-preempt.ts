import { totalOf } from "../index/asks/demand.js";
import { isConfined } from "../index/asks/eligibility.js";
import type { ApplicationEntry, MemberEntry, QueueEntry } from "../index/entries.js";
import { queuesUp } from "../index/queues/find-up.js";
import { type Amounts, amountIn, isEmpty, type Size } from "../model/resources/amounts.js";
import { findNearestGuarantee } from "./entitlement/guarantees.js";

/** Says that never-preemptible work would exceed the guarantee of a queue in one resource type. */
export interface GuaranteeShortage {
  readonly at: "quota";
  readonly scope: QueueEntry;
  readonly resource: "guarantee";
  readonly type: number;
  readonly need: number;
  readonly used: number;
  readonly guaranteed: number;
}

/** Counts a never-preemptible member in or out, if it holds capacity or is about to. */
export function countNeverPreempt(
  { app, size, status, claim }: MemberEntry,
  change: (totals: Amounts, size: Size) => void,
): void {
  if (status !== "allocated" && status !== "replacing" && claim?.kind !== "nomination") return;
  for (const queue of queuesUp(app.queue)) {
    queue.neverPreempt ??= new Map();
    const used = queue.neverPreempt.get(app) ?? [];
    change(used, size);
    if (isEmpty(used)) queue.neverPreempt.delete(app);
    else queue.neverPreempt.set(app, used);
  }
}

/**
 * Checks asks that start together against `preemption.neverpreempt: guaranteed`. The guarantee is
 * that of the lowest queue that names one of their types; without one, nothing fits.
 */
export function findGuaranteeShortage(
  app: ApplicationEntry,
  asks: readonly MemberEntry[],
): GuaranteeShortage | undefined {
  if (!app.queue.settings.confinesNeverPreempt || !asks.some(isConfined)) return undefined;
  // Nominated asks have passed this check, and are counted already.
  if (asks.some(({ claim }) => claim?.kind === "nomination")) return undefined;
  const total = totalOf(isEvictedWhole(app) ? asks : asks.filter(isConfined));
  const guarantor = findNearestGuarantee({ app, total });
  const scope = guarantor ?? app.queue;
  for (const type of total.types) {
    const guaranteed = guarantor === undefined ? 0 : guarantor.guaranteed?.[type];
    if (guaranteed === undefined) continue;
    const [need, used] = [amountIn(total, type), neverPreemptUsage(scope, type)];
    if (used + need <= guaranteed) continue;
    return { at: "quota", scope, resource: "guarantee", type, need, used, guaranteed };
  }
  return undefined;
}

/**
 * The guarantee that an ask with `neverPreempt` would exceed by replacing a preemptible
 * placeholder.
 */
export function findReplacementShortage(ask: MemberEntry): GuaranteeShortage | undefined {
  if (!isConfined(ask)) return undefined;
  const { app, shape } = ask;
  if (!isEvictedWhole(app)) {
    const placeholder = app.groups.get(shape.taskGroupName ?? "")?.free.first;
    // A placeholder that is confined itself already counts against the guarantee.
    return placeholder && isConfined(placeholder) ? undefined : findGuaranteeShortage(app, [ask]);
  }
  // With one never-preemptible member, the whole gang counts already. Otherwise this ask is the
  // first, and the gang's other allocations begin to count with it.
  if (app.queue.neverPreempt?.has(app)) return undefined;
  const replaced = app.groups.get(shape.taskGroupName ?? "")?.free.first;
  const rest = [...app.members.values()].filter(
    (member) => member.status === "allocated" && member !== replaced,
  );
  return findGuaranteeShortage(app, [ask, ...rest]);
}

function neverPreemptUsage({ neverPreempt }: QueueEntry, type: number): number {
  let used = 0;
  for (const [app, marked] of neverPreempt ?? []) {
    // Empty while a transaction has ended the application.
    if (isEmpty(marked)) continue;
    if (isEvictedWhole(app)) {
      const nominated = app.nominatedCount > 0 ? (app.pending[type] ?? 0) : 0;
      used += (app.allocated[type] ?? 0) + (app.allocatedPlaceholder[type] ?? 0) + nominated;
    } else used += marked[type] ?? 0;
  }
  return used;
}

/**
 * Whether an application is a gang whose members are evicted together. One never-preemptible member
 * protects all of such a gang, so all of it counts against the guarantee.
 */
function isEvictedWhole({ gangState }: ApplicationEntry): boolean {
  return gangState?.hasVictimUnits === true;
}
