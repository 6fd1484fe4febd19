import { refuseLabels } from "../constraints/node-rules.js";
import { constraintTagIn, readPod } from "../constraints/tags.js";
import { labelsBy } from "../constraints/topology-counts.js";
import type { QueueConfig } from "../core/model/config.js";
import {
  type FlavorSettings,
  flavorNamesOf,
  flavorOfNode,
  otherFlavor,
} from "../core/model/partition/flavor.js";
import { findPartition } from "../core/model/partition/partition.js";
import type { Resources } from "../core/model/resources/resources.js";
import { withoutFlavor } from "../query/render-amount.js";
import type { MemberPlan, Workload } from "./workload.js";

/** The flavors of the partition in which a workload runs. */
export function flavorsOf({ config }: Pick<Workload, "config">): FlavorSettings {
  return findPartition(config, undefined) ?? {};
}

/**
 * Returns a function that gives the flavor of a node by its id. A node that the workload does not
 * list was added by its autoscaler.
 */
export function flavorFinder(
  { nodes, autoscaler }: Pick<Workload, "nodes" | "autoscaler">,
  settings: FlavorSettings,
): (nodeID: string) => string {
  const known = new Map(
    nodes.map(({ id, attributes = {} }) => [id, flavorOfNode(settings, attributes)]),
  );
  return (id) => known.get(id) ?? flavorOfNode(settings, autoscaler?.attributes ?? {});
}

/** Warns about flavors and flavor resources that no node has, which are usually misspelled. */
export function warnOfUnusedFlavors(workload: Workload): string[] {
  const { flavors = [], flavorResources = [] } = flavorsOf(workload);
  const nodes = [...workload.nodes, ...(workload.autoscaler ? [workload.autoscaler] : [])];
  const used = new Set(nodes.map(({ attributes = {} }) => flavorOfNode({ flavors }, attributes)));
  return [
    ...flavorResources
      .filter((type) => !nodes.some(({ capacity }) => capacity[type]))
      .map((type) => `no node has the flavor resource "${type}"`),
    ...flavors
      .filter(({ name }) => used.has(otherFlavor) && !used.has(name))
      .map(({ name }) => `no node has the flavor "${name}", and some match none; check its labels`),
  ];
}

/**
 * Adds up a quota over flavors: `gpu@fast` and `gpu@slow` become `gpu`. If the quota also has an
 * amount for `gpu` itself, that amount wins.
 */
export function sumFlavors(amounts: Resources = {}): Resources {
  const sums: Record<string, number> = Object.create(null);
  for (const [type, amount] of Object.entries(amounts)) {
    const resource = withoutFlavor(type);
    sums[resource] =
      amounts[resource] ?? Math.min(Number.MAX_SAFE_INTEGER, (sums[resource] ?? 0) + amount);
  }
  return sums;
}

/**
 * Removes the flavors of a workload, and sums each queue's quotas over them. Use it only for
 * imported flavors: their maximums name every flavor, so the sum is the true total.
 */
export function withSummedFlavors(workload: Workload): Workload {
  const visit = (queue: QueueConfig): QueueConfig => ({
    ...queue,
    ...(queue.max && { max: sumFlavors(queue.max) }),
    ...(queue.guaranteed && { guaranteed: sumFlavors(queue.guaranteed) }),
    ...(queue.queues && { queues: queue.queues.map(visit) }),
  });
  const partitions = workload.config.partitions.map(
    ({ flavors: _, flavorResources: _types, root, ...rest }) => ({ ...rest, root: visit(root) }),
  );
  return { ...workload, config: { partitions } };
}

/** The flavors that the members of a group ask for; undefined for all. */
export type AcceptedFlavors = (
  group: Pick<MemberPlan, "name" | "flavors" | "tags">,
) => MemberPlan["flavors"];

/**
 * Returns a function that gives the flavors that a group accepts: those that it lists, or else, as
 * on Kubernetes, those with a node that its constraints allow.
 */
export function acceptedFlavorsIn(workload: Workload): AcceptedFlavors {
  const { nodes, autoscaler } = workload;
  const settings = flavorsOf(workload);
  if (settings.flavors === undefined) return ({ flavors }) => flavors;
  const all = autoscaler ? [...nodes, { ...autoscaler, id: autoscaler.name }] : nodes;
  const byFlavor = Map.groupBy(all, ({ attributes = {} }) => flavorOfNode(settings, attributes));
  const allowedBy = (text: string): string[] => {
    const constraints = readPod(text).constraints ?? {};
    return flavorNamesOf(settings).filter((name) =>
      byFlavor
        .get(name)
        ?.some(
          ({ id, attributes = {} }) =>
            !refuseLabels(constraints, { id, labels: labelsBy(id, attributes) }),
        ),
    );
  };
  const known = new Map<string, string[]>();
  return (group) => {
    const text = group.flavors ? undefined : constraintTagIn(group.tags ?? {});
    const flavors = text === undefined ? [] : known.getOrInsertComputed(text, allowedBy);
    return flavors.length > 0 && flavors.length < byFlavor.size ? flavors : group.flavors;
  };
}
