import type { AskedMember, Conditions, Site, Sites } from "../core/contract/host.js";
import { type Book, bookChanges, type Machine, type Pod } from "./book.js";
import type { Labels } from "./constraints.js";
import { type Count, DomainCounts } from "./domain-counts.js";
import type { Namespaces } from "./namespaces.js";
import type { NamedMachine } from "./node-rules.js";
import { PlacedPods } from "./placed-pods.js";
import type { PodRules } from "./pod-rules.js";
import { labelOf } from "./selectors.js";
import type { Spread } from "./spread.js";
import { readsOnlyTags } from "./tags.js";
import { isSoft } from "./taints.js";

/** A node with all its pods, including those that the core does not know. */
export interface NodeInfo extends NamedMachine {
  readonly pods: readonly Pod[];
  /** Equal for equal labels and taints. */
  readonly text: string;
  /** Its inputs, which are compared by identity to detect changes. */
  readonly source: Source;
}

interface Source {
  readonly site: Site;
  readonly machine: Machine | null;
  readonly members: readonly AskedMember[];
  readonly others: readonly Pod[];
}

const noPods: readonly Pod[] = [];

/** Bounds on the change log and on the cache of counters. */
const maxLogLength = 10_000;
const maxCounters = 256;

/** Shared by all hosts, so that a caller can switch between them behind one callback. */
let lastNodesVersion = 0;

/** The pods on each node of a partition and their counts by domain, updated incrementally. */
export class TopologyCounts {
  readonly nodes = new Map<string, NodeInfo>();
  /** The nodes that changed, in order. A new array forces a full recount. */
  log: string[] = [];
  /** How many nodes have a taint. */
  tainted = 0;
  /** How many nodes have a `PreferNoSchedule` taint. */
  softTainted = 0;
  /** Changes when a node comes or goes, or gets other labels or taints. */
  nodesVersion = 0;
  /** For this version of the nodes, by their key: the conditions that ignore other pods. */
  readonly sharedConditions = new Map<string, Conditions>();
  readonly pods: PlacedPods;
  private readonly domainTotals = new Map<string, number>();
  private readonly counters = new Map<string, DomainCounts>();
  private sites: Sites | undefined;
  private sitesRead = 0;
  private namespacesVersion = 0;
  /** The node from which `leaveOut` removed a placeholder. */
  private leftOutSite: Site | undefined;
  /** Changes to pod labels are tracked only once a pod with inter-pod rules has been seen. */
  private isTrackingPods = false;
  /** The book's log of changes, and how much of it has been read. */
  private bookLog: readonly string[] | undefined;
  private bookRead = 0;
  /** The nodes with a member whose pod can change without an entry in that log. */
  private readonly unloggedNodes = new Set<string>();

  constructor(
    private readonly book: Book,
    readonly rulesOf: (pod: Pod) => PodRules,
    private readonly namespaces: Namespaces,
  ) {
    this.pods = new PlacedPods(this.nodes, rulesOf);
  }

  /** Applies the changes since the last call. */
  update(sites: Sites): void {
    const { changed } = sites;
    if (this.leftOutSite !== undefined) this.readNode(this.leftOutSite);
    this.leftOutSite = undefined;
    if (sites !== this.sites) this.catchUp(sites);
    for (; this.sitesRead < changed.length; this.sitesRead++)
      this.readNode(changed[this.sitesRead]);
    if (this.log.length > maxLogLength) this.log = [];
  }

  /** Ignores a placeholder that is being replaced, until the next update. */
  leaveOut(member: AskedMember, site: Site): void {
    this.leftOutSite = site;
    this.readNode(
      site,
      site.members.filter((each) => each !== member),
    );
  }

  /** Starts to track changes to placed pods. */
  trackPods(): void {
    if (this.isTrackingPods || readsOnlyTags(this.book)) return;
    this.isTrackingPods = true;
    this.sites = undefined;
    this.bookLog = undefined;
  }

  /** The up-to-date counts for a query. */
  domainCounts(count: Count): DomainCounts {
    const known = this.counters.get(count.text);
    const domainCounts = known ?? new DomainCounts(this, count);
    // The least recently used counter is evicted first.
    this.counters.delete(count.text);
    this.counters.set(count.text, domainCounts);
    const [oldest] = this.counters.keys();
    if (this.counters.size > maxCounters && oldest !== undefined) this.counters.delete(oldest);
    return domainCounts.refresh();
  }

  /** Over how many domains a rule spreads pods. */
  countDomains({ domainsText, isCounted, topologyKey }: Spread): number {
    const known = this.domainTotals.get(domainsText);
    if (known !== undefined) return known;
    const counted = [...this.nodes.values()].filter(isCounted);
    const { size } = new Set(counted.map(({ labels }) => labelOf(labels, topologyKey)));
    if (this.domainTotals.size >= maxCounters) this.domainTotals.clear();
    this.domainTotals.set(domainsText, size);
    return size;
  }

  /** Reads what the core and the book have changed since the last call. */
  private catchUp(sites: Sites): void {
    const before = this.sites?.changed;
    this.sites = sites;
    const { version } = this.namespaces.refresh();
    if (version !== this.namespacesVersion) this.log = [];
    this.namespacesVersion = version;
    if (before === undefined || before !== sites.changedBefore) this.rescan(sites);
    else {
      for (const site of new Set(before.slice(this.sitesRead))) this.readNode(site);
      this.sitesRead = 0;
    }
    for (const id of this.takeBookChanges()) this.readNode(this.nodes.get(id)?.source.site);
  }

  /** The nodes for which the book may answer differently than in the last call. */
  private takeBookChanges(): Iterable<string> {
    const { book, bookLog, bookRead } = this;
    const log = book[bookChanges]?.log();
    this.bookLog = log;
    this.bookRead = log?.length ?? 0;
    if (log && log === bookLog) return new Set([...log.slice(bookRead), ...this.unloggedNodes]);
    return this.isTrackingPods || book.nodeOf || book.othersOn ? this.nodes.keys() : [];
  }

  private othersOn(id: string): readonly Pod[] {
    const pods = this.book.othersOn?.(id) ?? noPods;
    return pods.length === 0 ? noPods : pods;
  }

  private rescan(sites: Sites): void {
    this.sitesRead = sites.changed.length;
    const all = [...sites.all];
    for (const site of all) {
      const source = this.nodes.get(site.id)?.source;
      if (source?.site !== site || source.members !== site.members) this.readNode(site);
    }
    if (all.length === this.nodes.size) return;
    const present = new Set(all.map(({ id }) => id));
    for (const id of this.nodes.keys()) if (!present.has(id)) this.storeNode(id, undefined);
  }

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
    const { labels, taints, text } =
      known?.source.site === site && known.source.machine === machine
        ? known
        : withText(machine ?? { labels: labelsBy(id, attributes), taints: [] });
    this.storeNode(id, {
      id,
      labels,
      taints,
      text,
      pods,
      source: { site, machine, members, others },
    });
  }

  /** Whether the allocations of a node still map to the same pod objects. */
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

/** The hostname label defaults to the node's ID. */
export function labelsBy(id: string, attributes: Labels): Labels {
  return { "kubernetes.io/hostname": id, ...attributes };
}
