import type { NodeSelectorTerm } from "../../constraints/index.js";
import { labelOf, matchesLabels, matchesTerm } from "../../constraints/selectors.js";
import { compare } from "../../core/base/order.js";
import type { ClusterBook } from "../cache/cluster-book.js";
import type { PodVolumes, VolumeChoice } from "../cache/storage.js";
import { quote } from "../objects/parsing/quote.js";
import type { NodeFacts } from "../objects/read-node.js";
import { type Claim, type Volume, zoneKeys } from "../objects/read-storage.js";

/** Matches unbound claims to volumes, pod after pod, so that no volume is used twice. */
export class VolumePlan {
  /** By claim key. Null: one will be provisioned. */
  private readonly byClaim = new Map<string, Volume | null>();
  /** The names of the chosen volumes. */
  private readonly taken = new Set<string>();

  constructor(private readonly book: ClusterBook) {}

  /** Records choices, which the pods that follow must respect. */
  assume(choices: readonly VolumeChoice[]): void {
    for (const { claim, volume } of choices) {
      this.byClaim.set(claim.key, volume);
      if (volume !== null) this.taken.add(volume.name);
    }
  }

  /** Whether an earlier pod has made the choice for a claim. */
  has(claim: Claim): boolean {
    return this.byClaim.has(claim.key);
  }

  /** The choices that let a pod run on a node, or why there are none. */
  tryNode({ bound, unbound }: PodVolumes, node: NodeFacts): readonly VolumeChoice[] | string {
    const remote = bound.find((volume) => !isReachable(volume, node));
    if (remote !== undefined) return `volume ${quote(remote.name)} cannot be mounted there`;
    const choices: VolumeChoice[] = [];
    for (const claim of unbound) {
      const volume = this.choose(claim, node, choices);
      if (volume === undefined) return `no volume is available for claim ${quote(claim.name)}`;
      choices.push({ claim, volume });
    }
    return choices;
  }

  /**
   * Chooses the smallest suitable volume for a claim on a node. Null: one will be provisioned.
   * Undefined: neither is possible.
   */
  private choose(
    claim: Claim,
    node: NodeFacts,
    earlier: readonly VolumeChoice[],
  ): Volume | null | undefined {
    const { storage, podsByClaim } = this.book;
    const reserved = [...storage.volumesByClaim.get(claim.key)].find(
      ({ claimUID, bytes }) => (claimUID ?? claim.uid) === claim.uid && bytes >= claim.bytes,
    );
    const fixed = reserved ?? this.byClaim.get(claim.key);
    if (fixed) return isReachable(fixed, node) ? fixed : undefined;
    if (claim.selectedNode === node.name) return null;
    // Pods that share a claim may be on other nodes; these are checked once the volume exists.
    if (claim.selectedNode !== null && podsByClaim.get(claim.key).size < 2) return undefined;
    const isProvisioning = claim.selectedNode !== null || fixed === null;
    const [smallest] = [
      ...(isProvisioning ? [] : storage.unclaimedByClass.get(claim.storageClassName)),
    ]
      .filter(
        (volume) =>
          !this.taken.has(volume.name) && satisfies(volume, claim) && isReachable(volume, node),
      )
      .filter((volume) => !earlier.some((choice) => choice.volume === volume))
      .sort((a, b) => a.bytes - b.bytes || compare(a.name, b.name));
    return smallest ?? (this.canProvision(claim, node) ? null : undefined);
  }

  private canProvision({ storageClassName, bytes }: Claim, node: NodeFacts): boolean {
    const { classes, tracksCapacity, capacities } = this.book.storage;
    const { provisioner, nodeTerms = [] } = classes.get(storageClassName) ?? {};
    if (!provisioner || (nodeTerms.length > 0 && !matchesAny(nodeTerms, node))) return false;
    if (!tracksCapacity.get(provisioner)) return true;
    return [...capacities.values()].some(
      (pool) =>
        pool.storageClassName === storageClassName &&
        (pool.maximumVolumeSize ?? pool.capacity) >= bytes &&
        matchesLabels(pool.nodeTopology, node.labels),
    );
  }
}

function satisfies(volume: Volume, claim: Claim): boolean {
  return (
    volume.phase === "Available" &&
    !volume.isTerminating &&
    volume.bytes >= claim.bytes &&
    volume.volumeMode === claim.volumeMode &&
    volume.volumeAttributesClassName === claim.volumeAttributesClassName &&
    claim.accessModes.every((mode) => volume.accessModes.includes(mode)) &&
    matchesLabels(claim.selector ?? {}, volume.labels)
  );
}

function isReachable({ nodeTerms, zones }: Volume, node: NodeFacts): boolean {
  if (nodeTerms !== undefined && !matchesAny(nodeTerms, node)) return false;
  const { labels } = node;
  const isInZones = zones.every(({ key, values }) => {
    const value =
      labelOf(labels, key) ?? labelOf(labels, key.replace("failure-domain.beta", "topology"));
    return value !== undefined && values?.includes(value);
  });
  // A node without any zone label is taken to be in a single-zone cluster.
  return isInZones || zoneKeys.every((key) => labelOf(labels, key) === undefined);
}

function matchesAny(terms: readonly NodeSelectorTerm[], { labels, name }: NodeFacts): boolean {
  return terms.some((term) => matchesTerm(term, labels, name));
}
