import type { Millis } from "../../core/base/time.js";
import type { KubernetesObject } from "../../kubernetes/exports/read-objects.js";
import { isPlainObject } from "../../protocol/plain-object.js";

/** The arrival and run time of an object's pods. */
export interface Times {
  readonly submitAt: Millis;
  readonly runsForMs: Millis;
  /** Until all its pods ran on the real cluster. */
  readonly recordedWaitMs?: Millis | undefined;
  /** Whether the export ends before the run does. */
  readonly isRunning?: boolean;
}

/** An object's creation time, or 0. */
export function createdAt({ metadata }: KubernetesObject): Millis {
  return Date.parse(String(metadata?.creationTimestamp)) || 0;
}

/** The times of an object's pods; undefined without `runTime` or a deadline. */
export function timesOf(object: KubernetesObject, runTime: Millis | undefined): Times | undefined {
  const limits = [...deadlinesIn(object.spec), ...(runTime === undefined ? [] : [runTime])];
  if (limits.length === 0) return undefined;
  return { submitAt: createdAt(object), runsForMs: Math.max(1, Math.min(...limits)) };
}

/** The times of two objects whose pods are one application. */
export function together(a: Times, b: Times = a): Times {
  const submitAt = Math.min(a.submitAt, b.submitAt);
  const starts = [a, b].flatMap((each) =>
    each.recordedWaitMs === undefined ? [] : each.submitAt + each.recordedWaitMs,
  );
  return {
    submitAt,
    recordedWaitMs: starts.length === 0 ? undefined : Math.max(...starts) - submitAt,
    runsForMs: Math.max(a.runsForMs, b.runsForMs),
  };
}

/** Finds every `activeDeadlineSeconds`: both a Job and its pod template can have one. */
function deadlinesIn(value: unknown): readonly Millis[] {
  if (Array.isArray(value)) return value.flatMap(deadlinesIn);
  if (!isPlainObject(value)) return [];
  const { activeDeadlineSeconds: seconds, ...others } = value;
  const own = typeof seconds === "number" && seconds > 0 ? [Math.round(seconds * 1000)] : [];
  return [...own, ...Object.values(others).flatMap(deadlinesIn)];
}
