import { describe } from "../../base/fail.js";
import { optional } from "../../base/optional.js";
import type { Millis } from "../../base/time.js";

/** A time in which a node is closed: for maintenance, because it expires, or for a booking. */
export interface NodeWindow {
  /** When the node closes, in epoch ms. */
  readonly startAt: Millis;
  /** When the node is open again, in epoch ms. Absent: never. */
  readonly endAt?: Millis;
  /** The full paths of the queues in or below which work may still use the node. Default: none. */
  readonly queues?: readonly string[];
  /** Whether work that is excluded, and still runs at `startAt`, is preempted. Default: false. */
  readonly evict?: boolean;
}

const maxWindows = 16;

/** Why a list of windows is invalid, or undefined. */
export function findWindowsError(windows: readonly NodeWindow[]): string | undefined {
  if (!Array.isArray(windows)) return `windows must be a list, got ${describe(windows)}`;
  if (windows.length > maxWindows)
    return `a node has at most ${maxWindows} windows, got ${windows.length}`;
  for (const [i, window] of windows.entries()) {
    const error = findWindowError(window ?? {});
    if (error !== undefined) return `windows[${i}].${error}`;
  }
  return undefined;
}

function findWindowError({
  startAt,
  endAt,
  queues = [],
  evict = false,
}: NodeWindow): string | undefined {
  if (!Number.isSafeInteger(startAt) || startAt < 0)
    return `startAt must be a time in ms, got ${describe(startAt)}`;
  if (endAt !== undefined && !(Number.isSafeInteger(endAt) && endAt > startAt))
    return `endAt must be a time in ms after startAt (${startAt}), got ${describe(endAt)}`;
  const isPath = (path: unknown): boolean =>
    typeof path === "string" && /^root(\.[^.]+)*$/i.test(path);
  if (!Array.isArray(queues) || !queues.every(isPath))
    return `queues must list full paths such as "root.demo", got ${describe(queues)}`;
  return typeof evict === "boolean" ? undefined : `evict must be a boolean, got ${describe(evict)}`;
}

/** A frozen copy of valid windows, without those that have ended. Undefined: none is left. */
export function keepWindows(
  windows: readonly NodeWindow[],
  now: Millis,
): readonly NodeWindow[] | undefined {
  const kept = windows
    .filter((window) => endOfWindow(window) > now)
    .map(({ startAt, endAt, queues = [], evict }) =>
      Object.freeze({
        startAt,
        ...optional("endAt", endAt),
        ...(queues.length > 0 && {
          queues: Object.freeze(queues.map((path) => path.toLowerCase())),
        }),
        ...(evict && { evict }),
      }),
    );
  return kept.length > 0 ? Object.freeze(kept) : undefined;
}

/** Returns when a window ends; Infinity if it never does. */
export function endOfWindow({ endAt }: NodeWindow): Millis {
  return endAt ?? Number.POSITIVE_INFINITY;
}
