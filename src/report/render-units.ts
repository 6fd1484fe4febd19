import { renderAmount } from "../query/render-amount.js";
import type { RunRecord } from "../sim/run/run-record.js";

/** The resource in which a run is measured. */
export type Counted = Pick<RunRecord, "resource" | "unit">;

/** Formats an amount without the resource's name: `1.5Gi`, or whole cores and devices. */
export function renderUnits({ resource, unit }: Counted, amount: number): string {
  return unit === 1 ? renderAmount(resource, amount) : `${amount / unit}`;
}
