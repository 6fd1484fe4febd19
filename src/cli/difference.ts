import type { Difference } from "../protocol/replay/difference.js";
import { renderInstant } from "./moment.js";

/** Says where this version would have decided differently from a recording. */
export function renderDifference({ at, recorded, given }: Difference): string {
  const [was, is] = [recorded, given].map((effect) => effect ?? "no further effect");
  return (
    `recorded by another version or with host callbacks: at ${renderInstant(at)} the recording ` +
    `has ${was}, and this version would emit ${is}`
  );
}
