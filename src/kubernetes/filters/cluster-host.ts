import { bookChanges } from "../../constraints/book.js";
import {
  type Book,
  type ConditionsHost,
  constraintsHost,
  joinHosts,
} from "../../constraints/index.js";
import type { HostCallbacks } from "../../core/contract/host.js";
import { type ClusterBook, findMember } from "../cache/cluster-book.js";
import { attachLimitHost } from "./attach-limits.js";
import { cordonHost } from "./cordoned-nodes.js";
import { featureHost } from "./declared-features.js";
import { deviceHost } from "./devices/device-host.js";
import { podFinder } from "./expected-pods.js";
import { nominationHost } from "./nominations.js";
import { refusalHost } from "./refused-nodes.js";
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
      refusalHost(book),
      deviceHost(book),
    ),
    budgetViolations: (victims) =>
      book.budgets.countViolations(
        victims.flatMap((victim) => findMember(book, victim)?.facts ?? []),
      ),
  };
}

function listerOf(book: ClusterBook): Book {
  return {
    podOf: podFinder(book),
    nodeOf: (name) => book.nodes.get(name)?.facts ?? null,
    othersOn: (name) => book.nodes.get(name)?.foreignPods ?? [],
    labelsOfNamespace: (name) => book.namespaces.get(name)?.labels ?? {},
    [bookChanges]: {
      log: () => book.changedNodes,
      covers: (member, name) => {
        const pod = findMember(book, member)?.facts;
        return pod?.nodeName === name && !pod.isPlaceholder && !pod.hasEnded;
      },
    },
  };
}
