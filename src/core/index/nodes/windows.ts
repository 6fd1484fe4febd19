// A pod may only start on a node if its *span*, the time for which it will need the node, overlaps
// no window that excludes its queue. For example, a node closes from 12:00 to 14:00. At 10:00, a
// job with a limit of two hours may start there, and one with three hours has to wait until 14:00.
// A `leaf` is the path of a job's queue, such as `root.ml.training`.

import { compare } from "../../base/order.js";
import type { Millis } from "../../base/time.js";
import { endOfWindow, type NodeWindow } from "../../model/node/window.js";
import { isBelow } from "../../model/queue/tree.js";

/** A pod's span. It may end exactly when a window starts. */
export interface Span {
  readonly from: Millis;
  readonly until: Millis;
  /** For work without a time limit: its predicted end, which is earlier than `until`. */
  readonly likelyUntil?: Millis | undefined;
}

/** The part of a node that this file reads. */
export interface WindowedNode {
  windows: readonly NodeWindow[] | undefined;
}

/**
 * Whether a window keeps the work of a leaf off its node during a span: the two overlap, and the
 * window is not booked for that leaf or a queue above it.
 */
export function excludes(window: NodeWindow, leaf: string, span: Span): boolean {
  // Most windows leave running work alone, so work must surely end before they start. A window with
  // `evict` preempts what still runs, so a predicted end is good enough for it.
  const { from, until, likelyUntil = until } = span;
  return (
    window.startAt < (window.evict ? likelyUntil : until) &&
    from < endOfWindow(window) &&
    !window.queues?.some((path) => isBelow(leaf, path))
  );
}

/** Whether any window of a node keeps the work of a leaf off it during a span. */
export function isClosed({ windows }: WindowedNode, leaf: string, span: Span): boolean {
  // This runs for every node of every plan, and `some` is slow on a frozen array.
  for (let i = 0; i < (windows?.length ?? 0); i++) {
    const window = windows?.[i];
    if (window !== undefined && excludes(window, leaf, span)) return true;
  }
  return false;
}

/** A node, and the start of its next window that excludes some work; infinite without one. */
interface Closing<N> {
  readonly node: N;
  readonly closesAt: Millis;
}

/** Bounds the cost of `findEnd`. After this many tests, it skips to the last end of all windows. */
const maxTrials = 64;

/** The nodes of a partition that have windows, and the times at which these start and end. */
export class NodeWindows<N extends WindowedNode> {
  readonly nodes = new Set<N>();
  /** The cache of `summary`; null after a change. */
  private known: {
    readonly starts: Millis[];
    readonly ends: Millis[];
    readonly queues: string[];
  } | null = null;
  /**
   * The cache of `listClosings`; null after a change. Leaves for which the same windows are booked
   * share a list.
   */
  private closings: {
    readonly nodes: readonly N[];
    readonly expiresAt: Millis;
    readonly byBookings: Map<string, Closing<N>[]>;
  } | null = null;

  get isEmpty(): boolean {
    return this.nodes.size === 0;
  }

  /** Call this after the windows of a node have changed. */
  track(node: N): void {
    if (node.windows === undefined) this.nodes.delete(node);
    else this.nodes.add(node);
    this.known = null;
    this.closings = null;
  }

  /** Whether any window starts before a time, or has started. */
  startsBefore(time: Millis): boolean {
    return !this.isEmpty && (this.summary.starts[0] ?? time) < time;
  }

  /** Whether any window is booked for a leaf, or for a queue above it. */
  isBookedFor(leaf: string): boolean {
    return this.summary.queues.some((path) => isBelow(leaf, path));
  }

  /** A key that is equal for leaves for which the same windows are booked. */
  bookingsOf(leaf: string): string {
    return this.summary.queues.filter((path) => isBelow(leaf, path)).join();
  }

  /**
   * Lists nodes with the time at which each next closes to a leaf. The node that stays open longest
   * comes first. For a node that is closed now, the time is in the past.
   */
  listClosings(nodes: readonly N[], leaf: string, now: Millis): readonly Closing<N>[] {
    // Once a window has ended, the next closing of its node is a later one.
    if (this.closings?.nodes !== nodes || now >= this.closings.expiresAt) {
      const [expiresAt = Number.POSITIVE_INFINITY] = this.listAfter(now, "ends");
      this.closings = { nodes, expiresAt, byBookings: new Map() };
    }
    const key = this.bookingsOf(leaf);
    // An endless span overlaps every window that has not ended yet.
    const future = { from: now, until: Number.POSITIVE_INFINITY };
    const closingOf = (node: N): Closing<N> => {
      let closesAt = future.until;
      for (const window of node.windows ?? [])
        if (excludes(window, leaf, future)) closesAt = Math.min(closesAt, window.startAt);
      return { node, closesAt };
    };
    return this.closings.byBookings.getOrInsertComputed(key, () =>
      nodes.map(closingOf).sort((a, b) => compare(b.closesAt, a.closesAt)),
    );
  }

  /**
   * Lists the times after `time` at which windows start, or end, in order. An endless window has no
   * end.
   */
  listAfter(time: Millis, kind: "starts" | "ends"): Millis[] {
    return this.summary[kind].filter((at) => at > time && Number.isFinite(at));
  }

  /**
   * Finds when a job that windows block could start. Nodes only open when a window ends, so the
   * result is the first end at which `fits` accepts the job's span, postponed to start then.
   * Undefined if there is none.
   *
   * A rolling upgrade has thousands of ends, so one test covers a *run* of consecutive ends. Take a
   * job of 5 hours, and the ends 10:00, 11:00 and 12:00. Whichever it starts at, it needs its nodes
   * from 12:00 to 15:00. If that shared time does not fit, all three ends are ruled out.
   *
   * For a job of 1 hour, the shared time runs backwards, from 12:00 to 11:00. The test is still
   * right: such a span overlaps only a window that covers all of 11:00 to 12:00, and that window
   * blocks each of the three starts.
   *
   * The run doubles after each failed test, and shrinks after each success, until a single end
   * fits.
   *
   * @param fits  tests a span. Its second argument is the first end after the run, or infinite if
   *   there is none. With it, a caller can ask whether busy nodes become free before that end.
   */
  findEnd(
    { from, until, likelyUntil = until }: Span,
    fits: (span: Span, nextEnd: Millis) => boolean,
  ): Millis | undefined {
    const ends = this.listAfter(from, "ends");
    const endAt = (i: number): Millis => ends[i] ?? Number.POSITIVE_INFINITY;
    // The run is `ends[first]` up to, but without, `ends[next]`.
    for (let first = 0, length = 1, trials = 0; first < ends.length; trials++) {
      // Try only the last end, although an earlier one might have fitted.
      if (trials === maxTrials) first = ends.length - 1;
      const next = Math.min(first + length, ends.length);
      // Build the shared time. It begins at the last end of the run (12:00 in the example). It
      // lasts until the job would finish if it were delayed to the first end (10:00 + 5 hours).
      const delayMs = endAt(first) - from;
      const span = {
        from: endAt(next - 1),
        until: until + delayMs,
        likelyUntil: likelyUntil + delayMs,
      };
      if (!fits(span, endAt(next))) {
        first = next;
        length *= 2;
      } else if (next === first + 1) {
        // The run is a single end, so the test was exact.
        return span.from;
      } else {
        // The run may contain the answer.
        length = Math.ceil((next - first) / 4);
      }
    }
    return undefined;
  }

  /**
   * The distinct starts and ends of all windows, in order, and the queues for which any is booked.
   */
  private get summary(): NonNullable<NodeWindows<N>["known"]> {
    if (this.known !== null) return this.known;
    const all = [...this.nodes].flatMap(({ windows = [] }) => windows);
    this.known = {
      starts: [...new Set(all.map(({ startAt }) => startAt))].sort(compare),
      ends: [...new Set(all.map(endOfWindow))].sort(compare),
      queues: [...new Set(all.flatMap(({ queues = [] }) => queues))],
    };
    return this.known;
  }
}
