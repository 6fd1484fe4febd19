import type { Millis } from "../../../core/base/time.js";

/** The most telling reason why nodes lack the devices for a pod. */
export interface Shortage {
  readonly reason: string;
  /** On how many nodes that is the reason. */
  readonly nodes: number;
  /** Whether some other node has the devices. */
  readonly isPartial: boolean;
}

interface Finding {
  readonly shortage: Shortage | undefined;
  readonly at: Millis;
}

/** Pending reasons are listed every second, so a large cluster is searched a part at a time. */
const maxNodesPerListing = 10_000;
/** How long a finding is reused for each node that it took to make. */
const reuseMsPerNode = 10;
/** Up to this size, a cluster is searched each time. */
const smallCluster = 100;

type Finder = (key: string, search: () => Shortage | undefined) => Shortage | undefined;

/** The device shortages that the latest listing of pending reasons found. */
export class ShortageCache {
  private findings: ReadonlyMap<string, Finding> = new Map();

  /** Returns a function that runs a search or reuses its result, for one listing of reasons. */
  startListing(nodeCount: number, isOffline: boolean, now: Millis): Finder {
    const [earlier, current] = [this.findings, new Map<string, Finding>()];
    this.findings = current;
    const isExact = isOffline || nodeCount <= smallCluster;
    let searched = 0;
    return (key, search) => {
      let finding = current.get(key) ?? earlier.get(key);
      const isDue = isExact || !finding || now >= finding.at + nodeCount * reuseMsPerNode;
      if (!current.has(key) && isDue && (isExact || searched < maxNodesPerListing)) {
        searched += nodeCount;
        finding = { shortage: search(), at: now };
      }
      if (finding !== undefined) current.set(key, finding);
      return finding?.shortage;
    };
  }
}
