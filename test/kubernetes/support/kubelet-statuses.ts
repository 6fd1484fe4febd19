// What a kubelet writes into the status of a pod, built from the recordings of a real one.

import { readFileSync } from "node:fs";
import type { Json } from "../bed/api.js";

/** By situation: the pod's `spec`, its successive `statuses`, and what each must be `readAs`. */
export const recordedPods: Record<string, Json> = JSON.parse(
  readFileSync(new URL("kubelet-statuses.json", import.meta.url), "utf8"),
).pods;

/**
 * A recorded status, by default the last. It loses its times, since each test has its own clock.
 * It keeps its conditions only if they show a missing sandbox, because as a patch they would
 * overwrite the time of the binding in `PodScheduled`.
 */
export function recorded(situation: string, index = -1): Json {
  const text = JSON.stringify(recordedPods[situation].statuses.at(index));
  const status = JSON.parse(text, (key, value) => (/(Time|At)$/.test(key) ? undefined : value));
  for (const container of status.containerStatuses ?? []) container.name = "main";
  const sandbox = status.conditions?.find(({ type }) => type === "PodReadyToStartContainers");
  if (status.phase !== "Pending" || sandbox?.status !== "False") delete status.conditions;
  return status;
}

/** A variant of a recorded status, with other fields for its container. */
function varied(status: Json, fields: Json): Json {
  return { ...status, containerStatuses: [{ ...status.containerStatuses[0], ...fields }] };
}

export const runs = recorded("succeeds", 1);
export const registryDown = recorded("registry-down");
export const wrongImage = recorded("wrong-tag", 0);
export const noSecret = recorded("no-secret");
export const cannotMount = recorded("no-secret-volume");

export const waits = (reason: string): Json =>
  varied(registryDown, { state: { waiting: { reason } } });
export const exits = (exitCode: number, reason: string, times: Json = {}): Json =>
  varied(recorded(exitCode ? "crash" : "succeeds"), {
    state: { terminated: { exitCode, reason, ...times } },
  });
export const crashesAfter = (ms: number): Json =>
  exits(1, "Error", {
    startedAt: new Date(0).toISOString(),
    finishedAt: new Date(ms).toISOString(),
  });
export const restartsAfter = (reason: string): Json =>
  varied(recorded("crash-loop"), { lastState: { terminated: { reason } } });
export const rejects = (reason = "UnexpectedAdmissionError"): Json => ({
  ...recorded("bound-during-kubelet-restart"),
  reason,
});
