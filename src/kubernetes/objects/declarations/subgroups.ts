import type { LabelSelector } from "../../../constraints/index.js";
import { labelOf, matchesLabels } from "../../../constraints/selectors.js";
import { findByName } from "../parsing/find-by-name.js";
import type { Texts } from "../parsing/object-meta.js";
import type { TopologyRequest } from "./gang.js";

/** How a PodGroup is divided into subgroups, each of which starts whole. */
export interface Subgroups {
  /** KAI lists its subgroups, and each pod names a leaf. */
  readonly listed: readonly ListedSubgroup[];
  /** How many of the top-level listed subgroups must start together. Default: all. */
  readonly minSubgroups?: number | undefined;
  /** Volcano derives its subgroups from the labels of the pods. */
  readonly policies: readonly SubgroupPolicy[];
  /** The minimum of the whole PodGroup, which may exceed that of its subgroups. */
  readonly minMember: number;
}

/** A node in a tree of subgroups. */
export interface ListedSubgroup {
  readonly name: string;
  readonly parent: string | undefined;
  /** Of a leaf. */
  readonly minMember: number;
  /** Of a parent. Default: all its children. */
  readonly minSubgroups: number | undefined;
  readonly topology: TopologyRequest | undefined;
}

/** The selected pods with equal values for `labelKeys` form one subgroup. */
export interface SubgroupPolicy {
  readonly name: string;
  readonly selector: LabelSelector;
  readonly labelKeys: readonly string[];
  /** Of each subgroup. */
  readonly minMember: number;
  readonly minSubgroups: number;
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
