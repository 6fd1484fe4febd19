import { listSegments } from "../../kubernetes/recording/read-segment.js";

/** Whether a path is a folder that `ganger kubernetes --record` has written to. */
export function isRecording(path: string | URL): boolean {
  try {
    return typeof path === "string" && listSegments(path).length > 0;
  } catch {
    // Whatever reads it as a file reports the error.
    return false;
  }
}
