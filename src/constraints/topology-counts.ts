// Pod affinity and topology spread ask how many matching pods each topology domain has, for example
// how many pods with `app=web` run in each zone. Counting them anew for each pending pod would read
// the whole cluster. This file keeps a copy of each node with its pods, and reads again only the
// nodes that have changed.
//
// That copy combines the core's sites with what the book says about their pods and nodes. `update`
// reads the change logs of both, and appends each node that differs to a third one, `log`. Each
// counter (`DomainCounts`) follows that log. So if one pod is placed in a cluster of 5,000 nodes,
// one node is read again, and each counter recounts that node when it is next used.

import type { AskedMember, Conditions, Site, Sites } from "../core/contract/host.js";
import { type Book, bookChanges, type Machine, type Pod } from "./book.js";
import type { Labels } from "./constraints.js";
import { type Count, DomainCounts } from "./domain-counts.js";
import type { Namespaces } from "./namespaces.js";
import type { NamedMachine } from "./node-rules.js";
import { PlacedPods } from "./placed-pods.js";
import { labelOf } from "./selectors.js";
import type { Spread } from "./spread.js";
import { readsOnlyTags } from "./tags.js";
import { isSoft } from "./taints.js";

/** A node with all its pods, including those that the core does not know. */
export interface NodeInfo extends NamedMachine {
  readonly pods: readonly Pod[];
  /** Equal for equal labels and taints. */
  readonly text: string;
  /** What this copy was built from. The parts are compared by identity to detect changes. */
  readonly source: Source;
}

interface Source {
  readonly site: Site;
  /** Null if the book does not describe the node. */
  readonly machine: Machine | null;
  readonly members: readonly AskedMember[];
  readonly others: readonly Pod[];
}

const noPods: readonly Pod[] = [];

const maxLogLength = 10_000;
/** The most entries in each of the caches `counters` and `domainTotals`. */
const maxCounters = 256;

/**
 * The source of `nodesVersion`. It is shared by all instances, so that a version never stands for
 * two sets of nodes, even if a caller switches between several filters behind one callback.
 */
let lastNodesVersion = 0;

/** The pods on each node of one partition, and their counts by domain. */
export class TopologyCounts {
  /** By node ID. */
  readonly nodes = new Map<string, NodeInfo>();
  /** The IDs of the nodes that have changed, in order. A new array forces a full recount. */
  log: string[] = [];
  /** How many nodes have a taint. */
  tainted = 0;
  /** How many nodes have a `PreferNoSchedule` taint. */
  softTainted = 0;
  /** Changes when a node comes or goes, or gets other labels or taints. */
  nodesVersion = 0;
  /**
   * A cache of the node filters that do not depend on other pods, by the text of their rules. It is
   * cleared whenever `nodesVersion` changes.
   */
  readonly sharedConditions = new Map<string, Conditions>();
  readonly pods: PlacedPods;
  /** The cached results of `countDomains`. */
  private readonly domainTotals = new Map<string, number>();
  /** The counters by the text of their query, the least recently used first. */
  private readonly counters = new Map<string, DomainCounts>();
  /** The nodes of the latest call of the core. Undefined: the next update must scan them all. */
  private sites: Sites | undefined;
  /** How many entries of `sites.changed` have been read. */
  private sitesRead = 0;
  /** The version of the namespace labels with which the counters have counted. */
  private namespacesVersion = 0;
  private leftOutSite: Site | undefined;
  /** Changes to pod labels are tracked only once a pod with inter-pod rules has been seen. */
  private isTrackingPods = false;
  /** The book's log of changes, and how much of it has been read. */
  private bookLog: readonly string[] | undefined;
  private bookRead = 0;
  /**
   * The nodes with a member whose pod can change without an entry in the book's log. They are read
   * again in every call of the core.
   */
  private readonly unloggedNodes = new Set<string>();

  constructor(
    private readonly book: Book,
    readonly namespaces: Namespaces,
  ) {
    this.pods = new PlacedPods(this.nodes, namespaces.rulesOf);
  }

  /** Brings the copy up to date. Call it before each node filter is built. */
  update(sites: Sites): void {
    const { changed } = sites;
    if (this.leftOutSite !== undefined) this.readNode(this.leftOutSite);
    this.leftOutSite = undefined;
    // A new object means a new call of the core, and the book can change only between calls.
    if (sites !== this.sites) this.catchUp(sites);
    for (; this.sitesRead < changed.length; this.sitesRead++)
      this.readNode(changed[this.sitesRead]);
    if (this.log.length > maxLogLength) this.log = [];
  }

  /**
   * Removes a placeholder from its node until the next update, because it must not count against
   * the pod that is about to replace it.
   */
  leaveOut(member: AskedMember, site: Site): void {
    this.leftOutSite = site;
    this.readNode(
      site,
      site.members.filter((each) => each !== member),
    );
  }

  /**
   * Starts to check whether the book maps a member to another pod object than before, as after an
   * edit of its labels. A book that reads pods from the members' tags needs no such check, because
   * tags never change.
   */
  trackPods(sites: Sites): void {
    if (this.isTrackingPods || readsOnlyTags(this.book)) return;
    this.isTrackingPods = true;
    // Pods may have changed unnoticed so far, so every node is read again.
    this.sites = undefined;
    this.bookLog = undefined;
    this.update(sites);
  }

  domainCounts(count: Count): DomainCounts {
    const known = this.counters.get(count.text);
    const domainCounts = known ?? new DomainCounts(this, count);
    this.counters.delete(count.text);
    this.counters.set(count.text, domainCounts);
    const [oldest] = this.counters.keys();
    if (this.counters.size > maxCounters && oldest !== undefined) this.counters.delete(oldest);
    return domainCounts.refresh();
  }

  /** Counts the domains over which a rule spreads pods, including those without a pod. */
  countDomains({ domainsText, isCounted, topologyKey }: Spread): number {
    const known = this.domainTotals.get(domainsText);
    if (known !== undefined) return known;
    const counted = [...this.nodes.values()].filter(isCounted);
    const { size } = new Set(counted.map(({ labels }) => labelOf(labels, topologyKey)));
    if (this.domainTotals.size >= maxCounters) this.domainTotals.clear();
    this.domainTotals.set(domainsText, size);
    return size;
  }

  /** At the start of a call of the core, reads what it and the book have changed since the last. */
  private catchUp(sites: Sites): void {
    const before = this.sites?.changed;
    this.sites = sites;
    const { version } = this.namespaces.refresh();
    // Other namespace labels can change which pods a query matches, on any node.
    if (version !== this.namespacesVersion) this.log = [];
    this.namespacesVersion = version;
    // All nodes must be compared in the first call, after a missed one, and if nodes came or went.
    if (before === undefined || before !== sites.changedBefore) this.rescan(sites);
    else {
      for (const site of new Set(before.slice(this.sitesRead))) this.readNode(site);
      this.sitesRead = 0;
    }
    for (const id of this.takeBookChanges()) this.readNode(this.nodes.get(id)?.source.site);
  }

  /**
   * Returns the nodes for which the book may answer differently than in the last call, and marks
   * its log as read.
   */
  private takeBookChanges(): Iterable<string> {
    const { book, bookLog, bookRead } = this;
    const log = book[bookChanges]?.log();
    this.bookLog = log;
    this.bookRead = log?.length ?? 0;
    if (log && log === bookLog) return new Set([...log.slice(bookRead), ...this.unloggedNodes]);
    // The book has no log, or has replaced it, so any node may have changed. That matters if the
    // book supplies something that can change.
    return this.isTrackingPods || book.nodeOf || book.othersOn ? this.nodes.keys() : [];
  }

  /** Returns one object for all empty lists, because `readNode` compares them by identity. */
  private othersOn(id: string): readonly Pod[] {
    const pods = this.book.othersOn?.(id) ?? noPods;
    return pods.length === 0 ? noPods : pods;
  }

  /** Compares all nodes with the core's: reads the new and changed ones, and drops the removed. */
  private rescan(sites: Sites): void {
    this.sitesRead = sites.changed.length;
    const all = [...sites.all];
    for (const site of all) {
      const source = this.nodes.get(site.id)?.source;
      if (source?.site !== site || source.members !== site.members) this.readNode(site);
    }
    // Every node of the core has a copy by now, so equal sizes mean that no copy is left over.
    if (all.length === this.nodes.size) return;
    const present = new Set(all.map(({ id }) => id));
    for (const id of this.nodes.keys()) if (!present.has(id)) this.storeNode(id, undefined);
  }

  /**
   * Builds the copy of one node anew, unless all that it was built from is unchanged.
   *
   * @param members  the members to count as being on the node. Default: all
   */
  private readNode(site: Site | undefined, members = site?.members ?? []): void {
    if (site === undefined) return;
    const { id, attributes } = site;
    const machine = this.book.nodeOf?.(id) ?? null;
    const others = this.othersOn(id);
    const known = this.nodes.get(id);
    const changes = this.book[bookChanges];
    if (changes && this.isTrackingPods) {
      if (members.every((each) => changes.covers(each, id))) this.unloggedNodes.delete(id);
      else this.unloggedNodes.add(id);
    }
    const isSame =
      known?.source.site === site &&
      known.source.members === members &&
      known.source.others === others &&
      known.source.machine === machine;
    if (isSame && (!this.isTrackingPods || this.hasSamePods(known))) return;
    const pods = members
      .map((member) => this.book.podOf(member))
      .filter((pod) => pod != null)
      .concat(others);
    // If only the pods have changed, the labels and taints are not serialized again.
    const { labels, taints, text } =
      known?.source.site === site && known.source.machine === machine
        ? known
        : withText(machine ?? { labels: labelsBy(id, attributes), taints: [] });
    const source = { site, machine, members, others };
    this.storeNode(id, { id, labels, taints, text, pods, source });
  }

  private hasSamePods({ pods, source: { members, others } }: NodeInfo): boolean {
    let count = 0;
    for (const member of members) {
      const pod = this.book.podOf(member);
      if (pod === null) continue;
      if (pod !== pods[count]) return false;
      count += 1;
    }
    return count + others.length === pods.length;
  }

  /** Replaces the copy of a node, or with undefined removes it, and logs the change. */
  private storeNode(id: string, node: NodeInfo | undefined): void {
    const known = this.nodes.get(id);
    if (known?.text !== node?.text) {
      this.nodesVersion = ++lastNodesVersion;
      this.domainTotals.clear();
      this.sharedConditions.clear();
    }
    if (known !== undefined) this.count(known, -1);
    if (node === undefined) {
      this.nodes.delete(id);
      this.unloggedNodes.delete(id);
    } else {
      this.nodes.set(id, node);
      this.count(node, 1);
    }
    this.log.push(id);
  }

  private count(node: NodeInfo, sign: 1 | -1): void {
    const { taints } = node;
    if (taints != null && taints.length > 0) this.tainted += sign;
    if (taints?.some(isSoft)) this.softTainted += sign;
    this.pods.count(node, sign);
  }
}

function withText({ labels, taints }: Machine): Machine & Pick<NodeInfo, "text"> {
  return { labels, taints, text: JSON.stringify([labels, taints]) };
}

/**
 * The labels of a node that the book does not describe: its attributes in the core, with its ID as
 * the default hostname.
 */
export function labelsBy(id: string, attributes: Labels): Labels {
  return { "kubernetes.io/hostname": id, ...attributes };
}
