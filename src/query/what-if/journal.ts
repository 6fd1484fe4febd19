import type { Millis } from "../../core/base/time.js";
import type { Ignored, Release, UpdateResponse } from "../../core/contract/response.js";
import type { DelayedMember, NamedMember, Outcome, PlacedMember } from "./outcome.js";

/** The placements, evictions and rejections of one simulation. */
export class Journal {
  private readonly placed = new Map<string, PlacedMember>();
  private readonly evicted = new Map<string, Release>();
  private readonly refused: Outcome["refused"][number][] = [];
  private readonly ignored: Ignored[] = [];

  record(response: UpdateResponse, at: Millis): void {
    for (const { partitionName, applicationID, allocationKey, nodeID } of response.newAllocations) {
      const member = Object.freeze({ partitionName, applicationID, allocationKey, nodeID, at });
      this.placed.getOrInsert(keyOf(member), member);
    }
    for (const release of response.releasedAllocations) {
      if (release.terminationType !== "PLACEHOLDER_REPLACED") {
        this.evicted.set(keyOf(release), release);
      }
    }
    const { rejectedConfigs, rejectedNodes, rejectedApplications, rejectedAllocations } = response;
    this.refused.push(...rejectedConfigs, ...rejectedNodes);
    this.refused.push(...rejectedApplications, ...rejectedAllocations);
    this.ignored.push(...response.ignored);
  }

  comparedWith(other: Journal): Omit<Outcome, "waiting" | "explanations"> {
    const sooner = ({ at }: PlacedMember, than: PlacedMember | undefined) =>
      than === undefined || at < than.at;
    const placed = [...this.placed].filter(([key, member]) =>
      sooner(member, other.placed.get(key)),
    );
    const delayed = [...other.placed].filter(([key, member]) =>
      sooner(member, this.placed.get(key)),
    );
    return {
      placed: Object.freeze(placed.map(([, member]) => member)),
      delayed: Object.freeze(delayed.map(([key, member]) => this.delayOf(key, member))),
      evicted: Object.freeze(
        [...this.evicted].flatMap(([key, release]) => (other.evicted.has(key) ? [] : [release])),
      ),
      refused: Object.freeze([...this.refused]),
      ignored: Object.freeze([...this.ignored]),
    };
  }

  private delayOf(key: string, { at: otherwiseAt, ...member }: PlacedMember): DelayedMember {
    const { partitionName, applicationID, allocationKey } = member;
    const at = this.placed.get(key)?.at ?? null;
    return Object.freeze({ partitionName, applicationID, allocationKey, at, otherwiseAt });
  }
}

/** Identifies a member across simulations. */
export function keyOf({ partitionName, applicationID, allocationKey }: NamedMember): string {
  return JSON.stringify([partitionName, applicationID, allocationKey]);
}
