// A job log rarely maps one to one onto simulated jobs: some rows are no jobs, and some jobs must
// be changed to fit the simulated nodes. So that no load appears or disappears unnoticed, a reader
// counts each such row by its reason. A skipped row is not simulated. An adjusted row is simulated,
// but differs from what the log says.
//
// For example, if a job of 12 cores is rounded up to two nodes of 8 cores and runs for an hour, the
// warning reads "1 of 50 rows adjusted: rounded up to whole nodes; this adds 4 core hours (first:
// line 7)".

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
  /** How many rows have this reason. */
  readonly rows: number;
  /**
   * The load that these rows added (positive) or removed (negative), in hours of the resource that
   * results count, such as GPU hours.
   */
  readonly resourceHours: number;
  /** Where the first such row is, such as `line 7`. It may also say what is wrong with that row. */
  readonly first: string;
}

/** What became of the rows of a log: `read` is `simulated` plus all skipped rows. */
export interface RowAccount {
  /** The number of rows that the log has. */
  readonly read: number;
  /** The number of rows that became jobs. */
  readonly simulated: number;
  /** The rows that are not simulated, with one entry per reason. */
  readonly skipped: readonly RowNote<SkipReason>[];
  /**
   * The rows whose jobs differ from the log, with one entry per reason. A row can be in several.
   */
  readonly adjusted: readonly RowNote<AdjustReason>[];
}

/** Counts rows by reason while a log is read. */
export class RowTally {
  private readonly skipped = new Map<SkipReason, RowNote<SkipReason>>();
  private readonly adjusted = new Map<AdjustReason, RowNote<AdjustReason>>();

  /**
   * @param where  a line number, or a description of the row
   * @param hoursRemoved  the load of the row, such as its GPU hours; 0 if it is unknown
   */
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
    // If a job was too large, its entry says which resource the nodes lack, which helps more.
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

/** Renders the totals in one line, such as `50 read, 48 simulated, 2 skipped, 1 adjustment`. */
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

/**
 * Renders one warning per reason. Run times of 0 get none, because logs round to seconds and so
 * have many of them. `renderRowTotals` mentions those.
 */
export function renderRowWarnings(account: RowAccount, resource: ResourceType): string[] {
  const render = ({ rows, resourceHours, first }: RowNote<string>, what: string): string => {
    const size = Math.abs(resourceHours);
    // Small amounts keep three significant digits, so that they do not show as 0.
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
