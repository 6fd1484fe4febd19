import type { ConditionsHost } from "../../../constraints/index.js";
import { findMissing, labelOf } from "../../../constraints/selectors.js";
import { keysDownTo } from "../../../core/index/nodes/domain.js";
import { type ClusterBook, findMember } from "../../cache/cluster-book.js";
import type { Texts } from "../../objects/parsing/object-meta.js";
import type { NodeFacts } from "../../objects/read-node.js";
import { attributesOf, resolveTopology } from "../gangs/topology.js";
import { findAssignment } from "./find-unit.js";
import type { GroupNode } from "./group-tree.js";
import { findPlaced } from "./progress.js";

/** The node attributes of the required domains that placed pods have fixed. */
export interface SharedDomain {
  readonly attributes: Texts;
  /** The attributes as text; empty if there are none. */
  readonly key: string;
}

/** The whole cluster. */
export const anyDomain: SharedDomain = { attributes: {}, key: "" };

/** The node attributes in which the pods of a group must agree. */
export function requiredKeysOf(book: ClusterBook, { topology }: GroupNode): readonly string[] {
  const ignore = (): void => {};
  const level = resolveTopology(book, topology, ignore, ignore)?.required;
  return level === undefined ? [] : keysDownTo(book.partition?.topologyLevels, level);
}

/** Narrows the domain of a group's parent to its own. The core keeps that of a leaf by itself. */
export function sharedDomainOf(
  book: ClusterBook,
  group: GroupNode,
  outer: SharedDomain,
): SharedDomain {
  const pod = group.topology && findPlaced(book, group);
  if (pod === undefined) return outer;
  const nodeName = pod.facts.nodeName ?? ("nodeName" in pod.held ? pod.held.nodeName : "");
  return domainAround(book, group, outer, book.nodes.get(nodeName)?.facts?.labels);
}

/** The same, for a group with a pod on a node that has these labels. */
export function domainAround(
  book: ClusterBook,
  group: GroupNode,
  outer: SharedDomain,
  labels: Texts = {},
): SharedDomain {
  const keys = group.children.length === 0 ? [] : requiredKeysOf(book, group);
  if (keys.length === 0) return outer;
  const ofNode = attributesOf(book, labels);
  const own = keys.flatMap((key) => {
    const value = labelOf(ofNode, key);
    return value === undefined ? [] : [[key, value] as const];
  });
  const attributes = { ...outer.attributes, ...Object.fromEntries(own) };
  return { attributes, key: JSON.stringify(["domain", attributes]) };
}

/** The nodes of a domain. */
export function nodesIn(book: ClusterBook, { attributes }: SharedDomain): readonly NodeFacts[] {
  return [...book.nodes.values()]
    .flatMap(({ facts }) => facts ?? [])
    .filter(({ labels }) => !findMissing(attributesOf(book, labels), attributes));
}

/** Keeps a group that starts after its siblings in the domain that they share. */
export function sharedDomainHost(book: ClusterBook): ConditionsHost {
  return {
    conditionsOf: (ask) => {
      const pod = book.units.size === 0 ? undefined : findMember(book, ask);
      const domain = pod && findAssignment(book, pod.facts)?.domain;
      if (!domain?.key) return null;
      return {
        key: domain.key,
        refuse: ({ id }) => {
          const missing = findMissing(book.nodes.get(id)?.sent?.labels ?? {}, domain.attributes);
          return missing && `outside the domain of its parent group (${missing})`;
        },
      };
    },
  };
}
