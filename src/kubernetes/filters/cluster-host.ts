import {
  type Book,
  type ConditionsHost,
  constraintsHost,
  joinHosts,
  type Pod,
} from "../../constraints/index.js";
import type { AskedMember, HostCallbacks } from "../../core/contract/host.js";
import { type ClusterBook, findMember } from "../cache/cluster-book.js";
import { firstOf } from "../cache/entries.js";
import type { TaskGroup } from "../objects/declarations/gang.js";
import { sharedDomainHost } from "../reconcile/subgroups/shared-domain.js";
import { attachLimitHost } from "./attach-limits.js";
import { cordonHost } from "./cordoned-nodes.js";
import { featureHost } from "./declared-features.js";
import { denialHost } from "./denied-nodes.js";
import { nominationHost } from "./nominations.js";
import { volumeHost } from "./volume-host.js";

/** The callbacks through which the core filters and scores nodes, and ranks victims. */
export function clusterHost(book: ClusterBook): ConditionsHost & HostCallbacks {
  return {
    ...joinHosts(
      constraintsHost(listerOf(book)),
      featureHost(book),
      cordonHost(book),
      volumeHost(book),
      attachLimitHost(book),
      nominationHost(book),
      denialHost(book),
      sharedDomainHost(book),
    ),
    budgetViolations: (victims) =>
      book.budgets.countViolations(
        victims.flatMap((victim) => findMember(book, victim)?.facts ?? []),
      ),
  };
}

function listerOf(book: ClusterBook): Book {
  // The constraints detect changes by identity, so each task group keeps one object.
  const expected = new WeakMap<TaskGroup, Pod>();
  /** A placeholder without a pod is placed like an existing member, or else as declared. */
  const expectedMember = ({ applicationID, taskGroupName }: AskedMember): Pod | null => {
    const app = book.applications.get(applicationID);
    const group = app?.submission?.plan?.gang.taskGroups.find(({ name }) => name === taskGroupName);
    if (app === undefined || group === undefined || app.members.size === 0) return null;
    for (const { facts } of app.members) if (facts.taskGroupName === taskGroupName) return facts;
    const { labels, constraints } = group;
    const pod = expected.get(group) ?? { namespace: firstOf(app).namespace, labels, constraints };
    expected.set(group, pod);
    return pod;
  };
  return {
    podOf: (member) =>
      findMember(book, member)?.facts ??
      book.applications.get(member.applicationID)?.moved?.get(member.key) ??
      expectedMember(member),
    nodeOf: (name) => book.nodes.get(name)?.facts ?? null,
    othersOn: (name) => book.nodes.get(name)?.foreignPods ?? [],
    labelsOfNamespace: (name) => book.namespaces.get(name)?.labels ?? {},
  };
}
