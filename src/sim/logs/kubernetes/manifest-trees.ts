import type { ClusterBook } from "../../../kubernetes/cache/cluster-book.js";
import type { Application } from "../../../kubernetes/cache/entries.js";
import { groupApplicationID } from "../../../kubernetes/objects/declarations/pod-group-spec.js";
import type { Report } from "../../../kubernetes/objects/parsing/read-amounts.js";
import type { PodFacts } from "../../../kubernetes/objects/pods/read-pod.js";
import {
  findMinimum,
  type GroupNode,
  podsWithin,
} from "../../../kubernetes/reconcile/trees/group-node.js";
import { findTree } from "../../../kubernetes/reconcile/trees/group-tree.js";
import type { Members } from "./manifest-groups.js";

/** Pods of an application that are simulated as one gang. */
export interface ApplicationPart extends Members {
  readonly id: string;
  /** The tree or subtree that they belong to. */
  readonly top?: GroupNode;
}

/**
 * Splits an application that is a tree of pod groups into parts that can be simulated. Any other
 * application is one part. A simulated job has no optional groups, so the minimum of a tree becomes
 * one job, with its smallest groups. Further groups are left out, unless any one group would do:
 * then each is a job. The pods of a group without a minimum join the job as surplus members.
 */
export function partsOf(book: ClusterBook, app: Application, warn: Report): ApplicationPart[] {
  const { id, submission } = app;
  const tree = submission?.plan?.isTree ? findTree(book, app) : undefined;
  if (tree === undefined) return [app];
  const split = (top: GroupNode, partID: string): ApplicationPart[] => {
    const minimum = findMinimum(top, () => true);
    if (typeof minimum === "string") {
      if (podsWithin(top).length > 0) warn(`${partID} is left out: ${minimum}.`);
      return [];
    }
    const selected = new Set(minimum.length > 0 ? [...minimum, ...singlePodsIn(top)] : []);
    const members = new Set([...app.members].filter(({ facts }) => selected.has(facts)));
    const rest = ({ children }: GroupNode): ApplicationPart[] =>
      children.flatMap((child) => {
        if (podsWithin(child).some((pod) => selected.has(pod))) return rest(child);
        if (isSingleGroup(minimum)) return split(child, idOf(child));
        if (podsWithin(child).length > 0) warn(`${idOf(child)} is left out: it is optional.`);
        return [];
      });
    return [...(members.size > 0 ? [{ id: partID, members, submission, top }] : []), ...rest(top)];
  };
  const idOf = ({ name, pods: [pod] }: GroupNode): string =>
    pod?.podGroup === name && pod.subgroup === undefined
      ? groupApplicationID(pod.namespace, name)
      : `${id}/${name}`;
  return split(tree.root, id);
}

function singlePodsIn({ pods, minMember, children }: GroupNode): readonly PodFacts[] {
  return children.length === 0 && minMember === 0 ? pods : children.flatMap(singlePodsIn);
}

function isSingleGroup(pods: readonly PodFacts[]): boolean {
  return new Set(pods.map(({ podGroup, subgroup }) => `${podGroup}/${subgroup}`)).size <= 1;
}
