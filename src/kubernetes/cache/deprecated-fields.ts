import type { TerminationType } from "../../core/model/application/allocation.js";
import type { Gang } from "../objects/declarations/gang.js";
import type { Texts } from "../objects/parsing/object-meta.js";
import type { PodFacts } from "../objects/pods/read-pod.js";
import type { NodeFacts } from "../objects/read-node.js";
import type { MultiMap } from "./multi-map.js";
import type { PlaceholderSlot, Submission } from "./submission.js";

// The prototypes of the entries in `ClusterBook`. They derive the fields of earlier releases from
// the current ones, which they only declare.

/** Earlier names of a pod's fields. */
export class DeprecatedPodFields {
  declare sent: PodFacts;
  declare releaseType: TerminationType | null;

  /** @deprecated Use `sent`. */
  get told(): PodFacts {
    return this.sent;
  }

  /** @deprecated Use `releaseType`. */
  get leaves(): TerminationType | null {
    return this.releaseType;
  }
}

/** Earlier names of a node's fields. */
export class DeprecatedNodeFields {
  declare sent: NodeFacts | null;
  declare foreignPods: readonly PodFacts[];

  /** @deprecated Use `sent`. */
  get told(): NodeFacts | null {
    return this.sent;
  }

  /** @deprecated Use `foreignPods`. */
  get strangers(): readonly PodFacts[] {
    return this.foreignPods;
  }
}

/** A placeholder slot in its earlier form. */
export interface Seat extends PlaceholderSlot {
  /** @deprecated Always true: a member that exists needs no placeholder. */
  readonly needsPod: boolean;
  /** @deprecated Always null, for the same reason. */
  readonly member: PodFacts | null;
}

/** Adds the deprecated fields to a slot. */
export function seatOf({ name, taskGroupName, size }: PlaceholderSlot): Seat {
  return { name, taskGroupName, size, needsPod: true, member: null };
}

/** Earlier fields of an application. Each read returns a new collection. */
export class DeprecatedApplicationFields<Pod> {
  declare readonly id: string;
  declare readonly placeholders: Map<string, Pod>;
  declare submission: Submission | null;
  readonly #succeeded: MultiMap<string, Pod>;

  constructor(succeeded: MultiMap<string, Pod>) {
    this.#succeeded = succeeded;
  }

  /** @deprecated Use `ClusterBook.succeeded`. Other finished pods are no longer cached. */
  get past(): Set<Pod> {
    return new Set(this.#succeeded.get(this.id));
  }

  /** @deprecated Use `submission.placeholders`. */
  get seats(): Map<string, Seat> {
    const slots = [...(this.submission?.placeholders ?? [])];
    return new Map(slots.map(([name, slot]) => [name, seatOf(slot)]));
  }

  /** @deprecated Use `nodeName` in `submission.placeholders`. */
  get early(): Map<string, string> {
    const nodes = new Map<string, string>();
    for (const [name, { nodeName }] of this.submission?.placeholders ?? []) {
      if (nodeName !== undefined && !this.placeholders.has(name)) nodes.set(name, nodeName);
    }
    return nodes;
  }

  /** @deprecated Always null: terminating pods stay in their application. */
  get detachedFrom(): PodFacts | null {
    return null;
  }

  /** @deprecated Always empty: members that differ no longer get task groups of their own. */
  get kinds(): ReadonlyMap<string, string> {
    return new Map();
  }
}

/** The entries of `ClusterBook.units` in earlier releases. Only the type remains. */
export interface Assignment {
  readonly unit: {
    readonly applicationID: string;
    readonly gang: Gang;
    readonly blocker: string | null;
    readonly owner: PodFacts | undefined;
    readonly hasAlternatives: boolean;
    readonly fixesDomain: boolean;
    readonly isTentative: boolean;
    readonly warnings: readonly string[];
    sharesSlot: boolean;
  };
  readonly domain: { readonly attributes: Texts; readonly key: string };
}
