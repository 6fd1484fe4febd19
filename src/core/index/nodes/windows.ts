import { compare } from "../../base/order.js";
import type { Millis } from "../../base/time.js";
import { endOfWindow, type NodeWindow } from "../../model/node/window.js";
import { isBelow } from "../../model/queue/tree.js";

/** The time for which a member needs its node. It may end exactly when a window starts. */
export interface Span {
  readonly from: Millis;
  readonly until: Millis;
  /** An earlier end, which counts instead against windows with `evict`. Source: K-12. */
  readonly likelyUntil?: Millis | undefined;
}

/** The windows of a node; undefined: none. */
export interface WindowedNode {
  windows: readonly NodeWindow[] | undefined;
}

/** Whether a window keeps the work of a leaf off its node during a span. Source: K-10, K-11. */
export function excludes(window: NodeWindow, leaf: string, span: Span): boolean {
  const { from, until, likelyUntil = until } = span;
  return (
    window.startAt < (window.evict ? likelyUntil : until) &&
    from < endOfWindow(window) &&
    !window.queues?.some((path) => isBelow(leaf, path))
  );
}

/** Whether any window of a node does. */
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

/** A search for an opening makes so many trials, and then settles for the last end. */
const maxTrials = 64;

/** The nodes of a partition that have windows, and the times at which these start and end. */
export class NodeWindows<N extends WindowedNode> {
  readonly nodes = new Set<N>();
  private known: {
    readonly starts: Millis[];
    readonly ends: Millis[];
    readonly queues: string[];
  } | null = null;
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

  /** Whether any window admits the work of a leaf. */
  isBookedFor(leaf: string): boolean {
    return this.summary.queues.some((path) => isBelow(leaf, path));
  }

  /** Equal for leaves that the same windows admit. */
  bookingsOf(leaf: string): string {
    return this.summary.queues.filter((path) => isBelow(leaf, path)).join();
  }

  /** Some nodes by the time at which they close to a leaf, the latest first. */
  listClosings(nodes: readonly N[], leaf: string, now: Millis): readonly Closing<N>[] {
    if (this.closings?.nodes !== nodes || now >= this.closings.expiresAt) {
      const [expiresAt = Number.POSITIVE_INFINITY] = this.listAfter(now, "ends");
      this.closings = { nodes, expiresAt, byBookings: new Map() };
    }
    const key = this.bookingsOf(leaf);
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

  /** The later starts or ends, in order. */
  listAfter(time: Millis, kind: "starts" | "ends"): Millis[] {
    return this.summary[kind].filter((at) => at > time && Number.isFinite(at));
  }

  /**
   * The first end of a window to which a span can be postponed. A rolling upgrade has thousands,
   * so one trial rules out a whole run: the span from its last start to its first finish, even if
   * negative, overlaps only the windows that are in the way throughout.
   *
   * @param fits  also gets the end that follows the run
   */
  findEnd(
    { from, until, likelyUntil = until }: Span,
    fits: (span: Span, nextEnd: Millis) => boolean,
  ): Millis | undefined {
    const ends = this.listAfter(from, "ends");
    const endAt = (i: number): Millis => ends[i] ?? Number.POSITIVE_INFINITY;
    for (let first = 0, length = 1, trials = 0; first < ends.length; trials++) {
      if (trials === maxTrials) first = ends.length - 1;
      const next = Math.min(first + length, ends.length);
      const delayMs = endAt(first) - from;
      const span = {
        from: endAt(next - 1),
        until: until + delayMs,
        likelyUntil: likelyUntil + delayMs,
      };
      if (!fits(span, endAt(next))) {
        first = next;
        length *= 2;
      } else if (next === first + 1) return span.from;
      else length = Math.ceil((next - first) / 4);
    }
    return undefined;
  }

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
