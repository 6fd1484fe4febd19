import type { NodeSelectorTerm } from "../../../constraints/constraints.js";
import {
  amountOf,
  type Resources,
  resourcesOf,
  typesOf,
} from "../../../core/model/resources/resources.js";
import type { NodeDemand, SizedMember } from "../../../query/capacity-needs.js";
import { type ClusterBook, findMember } from "../../cache/cluster-book.js";
import { podFinder } from "../../filters/expected-pods.js";
import {
  avoiding,
  hostTerms,
  requiring,
  selecting,
  type VirtualPod,
  withAffinity,
} from "./virtual-pods.js";

/** A node with the same values of these labels can stand in for another. */
const nodeTypeKeys = [
  "topology.kubernetes.io/zone",
  "node.kubernetes.io/instance-type",
  "karpenter.sh/nodepool",
];

const maxPieces = 500;

/** The pod for one ask of a demand. The first ask also brings those of the remainder. */
export function podsOfAsk(book: ClusterBook, demand: NodeDemand, ask: SizedMember): VirtualPod[] {
  const pods = podOf(book, ask);
  const worker = book.applications.get(ask.applicationID)?.submission?.plan?.worker;
  if (ask === demand.first && demand.remainder && worker) {
    for (const resources of splitRemainder(demand.remainder, ask.resources))
      pods.push(inFlavor(book, { ...worker, resources }, demand.flavor));
  }
  return pods;
}

/**
 * The pods for the capacity that an application holds without a pod. They only prefer their nodes.
 * An autoscaler may plan a pending pod there first, and must then add a like node for the virtual
 * pod, on which the pending one will run.
 */
export function podsOfHeldPlaces(book: ClusterBook, places: readonly SizedMember[]): VirtualPod[] {
  const preferred = termsOfNodes(places).map((preference) => ({ weight: 100, preference }));
  const affinity = { preferredDuringSchedulingIgnoredDuringExecution: preferred };
  return places.flatMap((place) => {
    const labels = Object.entries(place.nodeAttributes);
    const type = Object.fromEntries(labels.filter(([key]) => nodeTypeKeys.includes(key)));
    return podOf(book, place).map((pod) => selecting(withAffinity(pod, affinity), type));
  });
}

/** The pods that keep the nodes of placed pods until their volumes are ready. They add no node. */
export function podsOfBindings(book: ClusterBook, members: readonly SizedMember[]): VirtualPod[] {
  const terms = termsOfNodes(members);
  return members.flatMap((each) => podOf(book, each)).map((pod) => requiring(pod, terms));
}

function termsOfNodes(members: readonly SizedMember[]): readonly NodeSelectorTerm[] {
  const nodes = members.map(({ nodeAttributes }) => nodeAttributes);
  return hostTerms("In", nodes);
}

/**
 * The virtual pod for a member, as a list that is empty if the member's pod is unknown. A virtual
 * pod has no volumes, so it gets their node affinity.
 */
function podOf(book: ClusterBook, member: SizedMember): VirtualPod[] {
  const like = podFinder(book)(member);
  if (like === null) return [];
  const { namespace, labels, constraints, hostPorts } = like;
  const { resources, flavor } = member;
  const pod = inFlavor(book, { namespace, labels, constraints, hostPorts, resources }, flavor);
  const facts = findMember(book, member)?.facts;
  const volumes = facts?.claims && book.storage.resolve(facts);
  if (typeof volumes !== "object") return [pod];
  const classes = volumes.unbound.map((claim) =>
    book.storage.classes.get(claim.storageClassName ?? ""),
  );
  return [[...volumes.bound, ...classes].map((each) => each?.nodeTerms).reduce(requiring, pod)];
}

/** Confines a pod to the flavor whose quota has admitted it. */
function inFlavor(
  { partition }: ClusterBook,
  pod: VirtualPod,
  name: string | undefined,
): VirtualPod {
  const { flavors = [], flavorResources = [] } = partition ?? {};
  if (name === undefined || !flavorResources.some((type) => pod.resources[type])) return pod;
  const own = flavors.find((each) => each.name === name);
  // A node has the first flavor that matches, so the pod must avoid the nodes of earlier flavors.
  return flavors
    .slice(0, own && flavors.indexOf(own))
    .map(({ nodeLabels }) => nodeLabels)
    .filter((labels) =>
      Object.entries(labels).every(([key, value]) => (own?.nodeLabels[key] ?? value) === value),
    )
    .reduce(avoiding, selecting(pod, own?.nodeLabels ?? {}));
}

/**
 * Divides the rest of `minResources` exactly: among its stated pods, or else into pieces no larger
 * than the leader. Devices decide if it has any, with one to a piece if the leader has none.
 */
function splitRemainder({ pods, ...rest }: Resources, leader: Resources): Resources[] {
  const devices = typesOf(rest).filter((type) => type.includes("/"));
  const types = devices.length > 0 ? devices : typesOf(rest).filter((type) => leader[type]);
  const ratios = types.map((type) => Math.ceil(amountOf(rest, type) / (leader[type] || 1)));
  const length = pods || Math.min(maxPieces, Math.max(1, ...ratios));
  return Array.from({ length }, (_, i) =>
    resourcesOf(
      typesOf(rest).map((type) => [type, Math.floor((amountOf(rest, type) + i) / length)]),
    ),
  );
}
