import type { Millis } from "../../core/base/time.js";
import type { KubernetesObject } from "../../kubernetes/exports/read-objects.js";
import { isPlainObject } from "../../protocol/plain-object.js";

/** The arrival and run time of an object's pods. */
export interface Times {
  readonly submitAt: Millis;
  readonly runsForMs: Millis;
}

/** The times of an object's pods; undefined without `runTime` or a deadline. */
export function timesOf(
  { metadata, spec }: KubernetesObject,
  runTime: Millis | undefined,
): Times | undefined {
  const limits = [...deadlinesIn(spec), ...(runTime === undefined ? [] : [runTime])];
  if (limits.length === 0) return undefined;
  const submitAt = Date.parse(String(metadata?.creationTimestamp)) || 0;
  return { submitAt, runsForMs: Math.max(1, Math.min(...limits)) };
}

/** The times of two objects whose pods are one application. */
export function together(a: Times, b: Times = a): Times {
  return {
    submitAt: Math.min(a.submitAt, b.submitAt),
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
