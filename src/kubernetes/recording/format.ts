import type { Taint } from "../../constraints/constraints.js";
import type { Pod } from "../../constraints/index.js";
import type { Millis } from "../../core/base/time.js";
import type { Request } from "../../core/contract/input.js";
import type { Texts } from "../objects/parsing/object-meta.js";
import type { WaitingPod } from "../reconcile/reports/waiting-pods.js";

// A recording is a folder of segments, each a gzip file of JSON lines: a header, a snapshot of the
// core, the line `snapshotEnd`, and then notes and calls in order. Each flush appends a complete
// gzip member, so a crash or a full disk loses only the last one. A segment depends on no other,
// so the oldest can be deleted.

/** The first line of a segment. */
export interface SegmentHeader {
  /** The version of the format. */
  readonly recording: 1;
  /** The time of its snapshot. */
  readonly at: Millis;
}

/** The line after the snapshot and the notes on its members. A segment without it is unusable. */
export const snapshotEnd = '{"calls":true}';

/** The fields of a pod that its placement depends on. Containers are never recorded. */
export interface PodNote extends Pod {
  /** Empty for a pod of another scheduler, which has `nodeName` instead. */
  readonly applicationID: string;
  readonly key: string;
  readonly name?: string | undefined;
  readonly nodeName?: string | undefined;
  /** Its volumes or devices restrict its nodes in a way that is not recorded. */
  readonly hasClaims?: true;
}

/** A pending reason that the core's state alone may not give, such as a missing PodGroup. */
export interface ReasonNote {
  readonly applicationID: string;
  /** Absent: the reason has ended. */
  readonly reason?: {
    readonly queue: string;
    readonly kind: WaitingPod["kind"];
    readonly sentence: string;
    /** The names of its first pending pods. */
    readonly pods: readonly string[];
  };
}

/** What node filters and explanations need beyond the core's requests. */
export interface Notes {
  readonly at: Millis;
  readonly pods?: readonly PodNote[];
  readonly taints?: readonly (readonly [node: string, taints: readonly Taint[]])[];
  readonly namespaces?: readonly (readonly [name: string, labels: Texts])[];
  /** Pods stay off nodes after failed starts or bindings, in a way that is not recorded. */
  readonly hasRefusals?: true;
  readonly reasons?: readonly ReasonNote[];
}

/** One call of the core. */
export interface CallEntry {
  readonly at: Millis;
  readonly requests: readonly Request[];
  readonly maxSteps: number;
  readonly maxAttempts?: number;
  readonly effects: readonly unknown[];
}

/** File names sort by time, whichever replica wrote them. */
export function segmentName(at: Millis, suffix: string): string {
  return `ganger-${String(at).padStart(15, "0")}-${suffix}.jsonl.gz`;
}

/** The time in the name of a segment; undefined for any other file. */
export function timeInName(name: string): Millis | undefined {
  const [, digits] = /^ganger-([0-9]{15})-\w+\.jsonl\.gz$/.exec(name) ?? [];
  return digits === undefined ? undefined : Number(digits);
}
