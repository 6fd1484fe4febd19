import type { SchedulerState } from "../../core/model/state.js";
import { RecordedPods } from "../../sim/logs/kubernetes/recorded-pods.js";
import { type Replayed, workloadOfRecording } from "../../sim/logs/kubernetes/recorded-workload.js";
import type { WorkloadRead } from "../../sim/workload-read.js";
import { type Recording, readRecording, replaySegment } from "./recording.js";

/** Reads the folder of `ganger kubernetes --record` as a workload. */
export function loadRecordedWorkload(directory: string, resource?: string): WorkloadRead {
  const read = readRecording(directory, { kind: "recording" }, replayAll);
  if (!read.ok) return read;
  const loaded = workloadOfRecording(read.answer, resource);
  if (!loaded.ok) return { ok: false, message: `${directory}: ${loaded.message}` };
  return { ...loaded, warnings: (loaded.warnings ?? []).map((text) => `${directory}: ${text}`) };
}

function replayAll(recording: Recording): Replayed {
  const pods = new RecordedPods();
  const checksums = new Set<SchedulerState["checksum"]>();
  let first: SchedulerState | undefined;
  let end: Pick<Replayed, "last" | "cluster"> | undefined;
  for (const segment of recording.until(Number.MAX_SAFE_INTEGER)) {
    const { cluster } = segment;
    if (cluster === undefined) continue;
    const start = segment.start();
    first ??= start;
    pods.applyState(start, cluster);
    checksums.add(start.checksum);
    const { state: last } = replaySegment(segment, {
      hear({ requests = [] }, { state, response }) {
        pods.applyCall(state, cluster, requests, response.effects);
        checksums.add(state.checksum);
      },
    });
    end = { last, cluster };
  }
  if (first === undefined || end === undefined) throw new Error("a recording has a beginning");
  const hasReloads = checksums.size > 1;
  return { ...end, pods: [...pods.all.values()], first, hasReloads };
}
