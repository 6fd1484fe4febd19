import type { ConditionsHost } from "../../../constraints/index.js";
import { findMissing, labelOf } from "../../../constraints/selectors.js";
import { keysDownTo } from "../../../core/index/nodes/domain.js";
import { type ClusterBook, findMember } from "../cluster-book.js";
import { attributesOf, resolveTopology } from "../gangs/topology.js";
import type { Texts } from "../object-meta.js";
import { findUnit } from "./find-unit.js";
import type { GroupNode } from "./group-tree.js";
import { placedWithin } from "./select-children.js";

/** The attributes of the required domains that the placed pods of these groups have fixed. */
export function sharedDomainOf(book: ClusterBook, groups: readonly GroupNode[]): Texts {
  const ignore = (): void => {};
  const entries = groups.flatMap((group) => {
    const level = resolveTopology(book, group.topology, ignore, ignore)?.required;
    const [pod] = level === undefined ? [] : placedWithin(book, group);
    if (level === undefined || pod === undefined) return [];
    const nodeName = pod.facts.nodeName ?? ("nodeName" in pod.held ? pod.held.nodeName : "");
    const attributes = attributesOf(book, book.nodes.get(nodeName)?.facts?.labels ?? {});
    return keysDownTo(book.partition?.topologyLevels, level).flatMap((key) => {
      const value = labelOf(attributes, key);
      return value === undefined ? [] : [[key, value] as const];
    });
  });
  return Object.fromEntries(entries);
}

/** Keeps a group that starts after its siblings in the domain that they share. */
export function sharedDomainHost(book: ClusterBook): ConditionsHost {
  return {
    conditionsOf: (ask) => {
      const pod = book.units.size === 0 ? undefined : findMember(book, ask);
      const domain = pod && findUnit(book, pod.facts)?.domain;
      if (domain === undefined || Object.keys(domain).length === 0) return null;
      return {
        key: JSON.stringify(["domain", domain]),
        refuse: ({ id }) => {
          const missing = findMissing(book.nodes.get(id)?.sent?.labels ?? {}, domain);
          return missing && `outside the domain of its parent group (${missing})`;
        },
      };
    },
  };
}
