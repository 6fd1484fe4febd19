import type { Difference } from "../../protocol/replay/difference.js";
import { exitCodes, type Io, printError, warn } from "../io.js";
import { renderInstant } from "./moment.js";

/** How recorded calls compare with the decisions of this version. */
export interface ReplayCheck {
  /**
   * The first effect that this version would not emit, where no unrecorded filter explains that.
   */
  difference: Difference | null;
  /** The first difference that refused nodes, volumes or devices may explain. */
  excusedDifference: Difference | null;
  calls: number;
  /**
   * How many calls gave their recorded effects. In each file, the comparison ends at a difference.
   */
  checkedCalls: number;
}

/** The result of a replay's check before its first call. */
export function newReplayCheck(): ReplayCheck {
  return { difference: null, excusedDifference: null, calls: 0, checkedCalls: 0 };
}

/** Prints the differences, and returns the exit code. */
export function printDifferences(check: ReplayCheck, io: Io): number {
  const { difference, excusedDifference, calls, checkedCalls } = check;
  if (excusedDifference !== null)
    warn(io, [
      `only ${checkedCalls} of ${calls} calls were checked. Refused nodes, volumes and devices are ` +
        `not recorded, and may explain this difference: ${render(excusedDifference)}`,
    ]);
  if (difference === null) return exitCodes.ok;
  printError(io, `recorded by another version or with host callbacks: ${render(difference)}`);
  return exitCodes.incomplete;
}

function render({ at, recorded, given }: Difference): string {
  const [was, is] = [recorded, given].map((effect) => effect ?? "no further effect");
  return `at ${renderInstant(at)} the recording has ${was}, and this version would emit ${is}`;
}
