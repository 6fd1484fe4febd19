import type { ResourceType } from "../core/model/resources/resources.js";

const skipReasons = {
  step: "job step, already counted in its job",
  "partial-run": "partial run, already counted in its job",
  duplicate: "same job and start as an earlier row",
  "not-a-job": "repeated header, total or other text",
  "never-started": "never started",
  "no-run-time": "unknown run time",
  "no-resources": "requests no simulated resource",
  unsupported: "uses a feature that is not simulated",
  "too-large": "too large for the nodes",
  "partition-down": "no node of its partition is up",
} as const;

const adjustReasons = {
  "still-running": "still running, simulated to the end of the log",
  "whole-nodes": "rounded up to whole nodes",
  "whole-units": "fractional request rounded up",
  "more-nodes": "spread over more nodes than recorded",
  "fewer-nodes": "too few nodes for the recorded node count, so members may share one",
  "before-log": "no submission or start time, simulated from the start of the log",
  "zero-run-time": "run time rounded up to 0.5 s",
  "repeated-id": "repeated id, given a suffix such as #2",
  held: "held or dependent job, submitted at its Eligible time",
  heterogeneous: "component of a heterogeneous job, scheduled on its own",
} as const;

/** Why a row is not simulated. */
export type SkipReason = keyof typeof skipReasons;

/** How a simulated job differs from its row. */
export type AdjustReason = keyof typeof adjustReasons;

/** The rows that share a reason. */
interface RowNote<Reason> {
  readonly reason: Reason;
  readonly rows: number;
  /** The load that this added (positive) or removed, in hours of the workload's resource. */
  readonly resourceHours: number;
  /** Locates the first such row. */
  readonly first: string;
}

/** What became of the rows of a log: `read` is `simulated` plus all skipped rows. */
export interface RowAccount {
  readonly read: number;
  readonly simulated: number;
  readonly skipped: readonly RowNote<SkipReason>[];
  /** A simulated row can have several adjustments. */
  readonly adjusted: readonly RowNote<AdjustReason>[];
}

/** Counts rows by reason while a log is read. */
export class RowTally {
  private readonly skipped = new Map<SkipReason, RowNote<SkipReason>>();
  private readonly adjusted = new Map<AdjustReason, RowNote<AdjustReason>>();

  /** @param where  a line number, or a description of the row */
  skip(reason: SkipReason, where: number | string, hoursRemoved = 0): void {
    addRow(this.skipped, reason, where, -hoursRemoved);
  }

  adjust(reason: AdjustReason, where: number | string, hoursAdded = 0): void {
    addRow(this.adjusted, reason, where, hoursAdded);
  }

  account(simulated: number): RowAccount {
    const skipped = [...this.skipped.values()];
    const adjusted = [...this.adjusted.values()];
    return { read: simulated + rowsIn(skipped), simulated, skipped, adjusted };
  }

  /** The error message for a log in which no job is left. */
  renderEmpty(): string {
    const reasons = [...this.skipped.values()].map(
      ({ reason, rows }) => `; ${plural(rows, "row")} skipped: ${skipReasons[reason]}`,
    );
    return this.skipped.get("too-large")?.first ?? `there are no jobs${reasons.join("")}`;
  }
}

function addRow<Reason>(
  notes: Map<Reason, RowNote<Reason>>,
  reason: Reason,
  where: number | string,
  hours: number,
): void {
  const note = notes.get(reason);
  notes.set(reason, {
    reason,
    rows: (note?.rows ?? 0) + 1,
    resourceHours: (note?.resourceHours ?? 0) + hours,
    first: note?.first ?? (typeof where === "number" ? `line ${where}` : where),
  });
}

function rowsIn(notes: readonly RowNote<string>[]): number {
  return notes.reduce((sum, { rows }) => sum + rows, 0);
}

/** A count with its noun: `1 row`, `2 rows`. */
export function plural(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

/** The totals in one line. */
export function renderRowTotals({ read, simulated, adjusted }: RowAccount): string {
  const totals = `${read} read, ${simulated} simulated, ${read - simulated} skipped`;
  const zero = adjusted.filter(({ reason }) => reason === "zero-run-time");
  const others = rowsIn(adjusted) - rowsIn(zero);
  return [
    totals,
    ...(others > 0 ? [plural(others, "adjustment")] : []),
    ...zero.map(({ rows }) => `${plural(rows, "run time")} rounded up to 0.5 s`),
  ].join(", ");
}

/** One warning per reason. Run times of 0 are too common for one: the totals mention them. */
export function renderRowWarnings(account: RowAccount, resource: ResourceType): string[] {
  const render = ({ rows, resourceHours, first }: RowNote<string>, what: string): string => {
    const size = Math.abs(resourceHours);
    const hours = size < 100 ? Number(size.toPrecision(3)) : Math.round(size);
    const load = plural(hours, `${resource === "vcore" ? "core" : resource} hour`);
    const change = size === 0 ? "" : `; this ${resourceHours > 0 ? "adds" : "removes"} ${load}`;
    return `${rows} of ${plural(account.read, "row")} ${what}${change} (first: ${first})`;
  };
  return [
    ...account.skipped.map((note) => render(note, `skipped: ${skipReasons[note.reason]}`)),
    ...account.adjusted
      .filter(({ reason }) => reason !== "zero-run-time")
      .map((note) => render(note, `adjusted: ${adjustReasons[note.reason]}`)),
  ];
}
