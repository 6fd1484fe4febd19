import type { LabelSelector } from "../../../constraints/index.js";
import { labelOf, matchesLabels } from "../../../constraints/selectors.js";
import { findByName } from "../parsing/find-by-name.js";
import type { Texts } from "../parsing/object-meta.js";
import type { TopologyRequest } from "./gang.js";

/** How a PodGroup is divided into subgroups, each of which starts whole. */
export interface Subgroups {
  /** The subgroups that a KAI PodGroup lists. Each pod names one without children. */
  readonly listed: readonly ListedSubgroup[];
  /** How many of the top-level listed subgroups must start together. Default: all. */
  readonly minSubgroups?: number | undefined;
  /** The rules by which Volcano derives subgroups from the labels of the pods. */
  readonly policies: readonly SubgroupPolicy[];
  /** The minimum of the whole PodGroup, which may exceed that of its subgroups. */
  readonly minMember: number;
}

/** A node in a tree of subgroups. */
export interface ListedSubgroup {
  /** Its name, which is unique in the PodGroup. */
  readonly name: string;
  /** The name of the subgroup above it. Undefined: it is at the top. */
  readonly parent: string | undefined;
  /** For a subgroup without children: how many of its pods must start together. */
  readonly minMember: number;
  /** For a subgroup with children: how many of them must start together. Default: all. */
  readonly minSubgroups: number | undefined;
  /** The topology domain that its pods must or should share. Undefined: none. */
  readonly topology: TopologyRequest | undefined;
}

/** A rule of Volcano: the selected pods with equal values for `labelKeys` form one subgroup. */
export interface SubgroupPolicy {
  readonly name: string;
  readonly selector: LabelSelector;
  readonly labelKeys: readonly string[];
  /** How many pods of each subgroup must start together. */
  readonly minMember: number;
  /** How many of these subgroups the gang needs in order to start. */
  readonly minSubgroups: number;
  /** The topology domain that the pods of each subgroup must or should share. Undefined: none. */
  readonly topology: TopologyRequest | undefined;
}

/** The first policy that selects a pod. */
export function findPolicy({ policies }: Subgroups, labels: Texts): SubgroupPolicy | undefined {
  return policies.find(
    ({ selector, labelKeys }) =>
      matchesLabels(selector, labels) && labelKeys.every((key) => labelOf(labels, key)),
  );
}

/** The name of a pod's subgroup, if it is in one. */
export function findSubgroup(
  subgroups: Subgroups,
  { labels, role }: { readonly labels: Texts; readonly role?: string },
): string | undefined {
  const policy = findPolicy(subgroups, labels);
  if (policy)
    return [policy.name, ...policy.labelKeys.map((key) => labelOf(labels, key))].join("/");
  return findByName(subgroups.listed, role)?.name;
}
