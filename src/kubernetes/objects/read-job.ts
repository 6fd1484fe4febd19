import type { Millis } from "../../core/base/time.js";
import type { TopologyRequest } from "./declarations/gang.js";
import { readKaiTopology } from "./declarations/kai.js";
import { readRunTimeLimit } from "./declarations/read-policy.js";
import type { PodObject } from "./parsing/pod-object.js";

/** The settings of a Job that its pods do not carry. */
export interface JobFacts {
  readonly createdAt?: Millis | undefined;
  readonly runTimeLimitMs: Millis | undefined;
  readonly topology: TopologyRequest | undefined;
}

/** Reads a Job. */
export function readJob({ metadata, spec }: PodObject): JobFacts {
  const runTimeLimitMs = readRunTimeLimit(
    metadata?.annotations,
    spec?.activeDeadlineSeconds,
    () => {},
  );
  const topology = readKaiTopology(metadata?.annotations);
  const createdAt = Date.parse(metadata?.creationTimestamp ?? "") || undefined;
  return { createdAt, runTimeLimitMs, topology };
}
