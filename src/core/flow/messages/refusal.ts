import type { RejectionCode } from "../../contract/reasons.js";
import { defaultPartition } from "../../model/partition/partition.js";

/** A rejection code and its detail text. */
export interface Refusal {
  readonly code: RejectionCode;
  readonly detail: string;
}

/** Builds a rejection, truncating an overlong detail. */
export function refusal(code: RejectionCode, detail: string): Refusal {
  if (detail.length <= longestDetail) return { code, detail };
  return { code, detail: `${detail.slice(0, longestDetail)}...` };
}

const longestDetail = 2000;

/** A request's partition name, with the default applied. */
export function partitionNameOf({ partitionName = "" }: { partitionName?: string }): string {
  return partitionName === "" ? defaultPartition : partitionName;
}

/** The reason text of a rejection: code, subject, detail. */
export function reasonFor(subject: string, { code, detail }: Refusal): string {
  return `${code}: ${subject}: ${detail}`;
}
