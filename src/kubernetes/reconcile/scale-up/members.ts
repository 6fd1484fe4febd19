import type { NodeSelectorTerm } from "../../../constraints/constraints.js";
import type { Demand } from "../../../core/index/asks/demand.js";
import type { ApplicationEntry, MemberEntry } from "../../../core/index/entries.js";
import { headroomAt } from "../../../core/index/queues/headroom.js";
import { heldPlacesOf, placesFor } from "../../../core/ledger/held-places.js";
import { recoveryPath } from "../../../core/model/queue/tree.js";
import { sumOf } from "../../../core/model/resources/amounts.js";
import {
  amountOf,
  excessOf,
  type Resources,
  resourcesOf,
  typesOf,
} from "../../../core/model/resources/resources.js";
import { type ClusterBook, findMember } from "../../cache/cluster-book.js";
import { keyOf, type Pod } from "../../cache/entries.js";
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

/** For a remainder that does not state its number of pods. */
const maxPieces = 500;

/** The pod for one ask of a demand. The first ask also brings those of the remainder. */
export function podsOfAsk(book: ClusterBook, demand: Demand, ask: MemberEntry): VirtualPod[] {
  const { app, asks, first, remainder } = demand;
  const pods = podOf(book, ask);
  const worker = book.applications.get(app.submission.id)?.submission?.plan?.worker;
  if (ask === first && remainder && worker) {
    const asked = sumOf(asks.map(({ size }) => size.resources));
    const rest = excessOf(app.submission.gang?.minResources ?? {}, asked);
    for (const resources of splitRemainder(rest, ask.size.resources))
      pods.push(inFlavor(book, { ...worker, resources }, demand.flavor));
  }
  return pods;
}

/**
 * The pods for the capacity that an application holds without a pod, apart from what `requested`
 * will take. They only prefer their nodes. An autoscaler may plan a pending pod there first, and
 * must then add a like node for the virtual pod, on which the pending one will run.
 */
export function podsOfHeldPlaces(
  book: ClusterBook,
  app: ApplicationEntry,
  requested: readonly Demand[],
): VirtualPod[] {
  const slots = book.applications.get(app.submission.id)?.submission?.placeholders?.values() ?? [];
  const virtual = [...slots].flatMap(
    ({ name, isVirtual }) => (isVirtual && app.members.get(name)) || [],
  );
  const taken = new Set(requested.flatMap(placesFor));
  const places = [...heldPlacesOf(app), ...virtual].filter(
    (each) => each.node && !taken.has(each) && isWithinQuota(each),
  );
  const preferred = termsOfNodes(places).map((preference) => ({ weight: 100, preference }));
  const affinity = { preferredDuringSchedulingIgnoredDuringExecution: preferred };
  return places.flatMap((place) => {
    const labels = Object.entries(place.node?.attributes ?? {});
    const type = Object.fromEntries(labels.filter(([key]) => nodeTypeKeys.includes(key)));
    return podOf(book, place).map((pod) => selecting(withAffinity(pod, affinity), type));
  });
}

/** The pods that keep the nodes of placed pods until their volumes are ready. They add no node. */
export function podsOfBindings(
  book: ClusterBook,
  app: ApplicationEntry,
  placed: readonly Pod[],
): VirtualPod[] {
  const members = placed.flatMap((pod) => app.members.get(keyOf(pod)) ?? []);
  const terms = termsOfNodes(members);
  return members.flatMap((each) => podOf(book, each)).map((pod) => requiring(pod, terms));
}

function termsOfNodes(members: readonly MemberEntry[]): readonly NodeSelectorTerm[] {
  const nodes = members.map(({ node }) => node?.attributes ?? {});
  return hostTerms("In", nodes);
}

/** A pod that was created bound has passed no quota, and may still leave a held place. */
function isWithinQuota({ app, size }: MemberEntry): boolean {
  if (app.queue.path === recoveryPath) return false;
  const quotas = app.scopes.filter(({ max, isCluster }) => max !== null && !isCluster);
  return quotas.every((scope) => size.types.every((type) => headroomAt(scope, type) >= 0));
}

/** A virtual pod has no volumes, so it gets their node affinity. Empty if the pod is unknown. */
function podOf(book: ClusterBook, { app, shape, size }: MemberEntry): VirtualPod[] {
  const member = {
    applicationID: app.submission.id,
    key: shape.key,
    taskGroupName: shape.taskGroupName ?? "",
  };
  const like = podFinder(book)(member);
  if (like === null) return [];
  const { namespace, labels, constraints, hostPorts } = like;
  const { resources, flavor } = size;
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
  // A node has the first flavor that matches.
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
