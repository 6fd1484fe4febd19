import type { AskedMember, Site, Sites } from "../core/contract/host.js";
import type { Book, Machine, Pod } from "./book.js";
import type { Labels } from "./constraints.js";
import { type Count, DomainCounts } from "./domain-counts.js";
import type { Namespaces } from "./namespaces.js";
import type { NamedMachine } from "./node-rules.js";
import type { AffinityTerm, PodRules } from "./pod-rules.js";
import { isSoft } from "./taints.js";

/** A node with all its pods, including those that the core does not know. */
export interface NodeInfo extends NamedMachine {
  readonly pods: readonly Pod[];
  /** Its inputs, which are compared by identity to detect changes. */
  readonly source: Source;
}

interface Source {
  readonly site: Site;
  readonly machine: Machine | null;
  readonly members: readonly AskedMember[];
  readonly others: readonly Pod[];
}

/** A required anti-affinity term, and the number of placed pods that have it. */
interface ExistingAntiAffinity extends AffinityTerm {
  holders: number;
}

const noPods: readonly Pod[] = [];

/** Bounds on the change log and on the cache of counters. */
const [maxLogLength, maxCounters] = [10_000, 256];

/** The pods on each node of a partition and their counts by domain, updated incrementally. */
export class TopologyCounts {
  readonly nodes = new Map<string, NodeInfo>();
  /** The nodes that changed, in order. A new array forces a full recount. */
  log: string[] = [];
  /** How many nodes have a taint. */
  tainted = 0;
  /** How many nodes have a `PreferNoSchedule` taint. */
  softTainted = 0;
  readonly antiAffinities = new Map<string, ExistingAntiAffinity>();
  private readonly counters = new Map<string, DomainCounts>();
  private sites: Sites | undefined;
  private read = 0;
  private version = 0;
  /** The node from which `leaveOut` removed a placeholder. */
  private lacking: Site | undefined;
  /** Changes to pod labels are tracked only once a pod with inter-pod rules has been seen. */
  private isTrackingPods = false;

  constructor(
    private readonly book: Book,
    readonly rulesOf: (pod: Pod) => PodRules,
    private readonly namespaces: Namespaces,
  ) {}

  /** Applies the changes since the last call. */
  update(sites: Sites): void {
    const { changed } = sites;
    if (this.lacking !== undefined) this.visit(this.lacking);
    this.lacking = undefined;
    if (sites !== this.sites) this.rescan(sites);
    else for (; this.read < changed.length; this.read++) this.visit(changed[this.read]);
    this.read = changed.length;
    if (this.log.length > maxLogLength) this.log = [];
  }

  /** Ignores a placeholder that is being replaced, until the next update. */
  leaveOut(member: AskedMember, site: Site): void {
    this.lacking = site;
    this.visit(
      site,
      site.members.filter((each) => each !== member),
    );
  }

  /** Starts to track changes to placed pods. */
  trackPods(): void {
    if (this.isTrackingPods) return;
    this.isTrackingPods = true;
    this.sites = undefined;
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

  private rescan(sites: Sites): void {
    this.sites = sites;
    const { version } = this.namespaces.refresh();
    if (version !== this.version) this.log = [];
    this.version = version;
    const all = [...sites.all];
    for (const site of all) this.visit(site);
    if (all.length === this.nodes.size) return;
    const there = new Set(all.map(({ id }) => id));
    for (const id of this.nodes.keys()) if (!there.has(id)) this.put(id, undefined);
  }

  private visit(site: Site | undefined, members = site?.members ?? []): void {
    if (site === undefined) return;
    const { id, attributes } = site;
    const machine = this.book.nodeOf?.(id) ?? null;
    const foreignPods = this.book.othersOn?.(id) ?? noPods;
    const others = foreignPods.length === 0 ? noPods : foreignPods;
    const known = this.nodes.get(id);
    const isSame =
      known !== undefined &&
      known.source.members === members &&
      known.source.others === others &&
      known.source.machine === machine;
    if (isSame && (!this.isTrackingPods || this.hasSamePods(known))) return;
    const pods = members
      .map((member) => this.book.podOf(member))
      .filter((pod) => pod != null)
      .concat(others);
    const { labels, taints } =
      machine ??
      (known?.source.site === site && known.source.machine === null
        ? known
        : { labels: labelsBy(id, attributes), taints: [] });
    this.put(id, { id, labels, taints, pods, source: { site, machine, members, others } });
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

  private put(id: string, node: NodeInfo | undefined): void {
    const known = this.nodes.get(id);
    if (known !== undefined) this.count(known, -1);
    if (node === undefined) this.nodes.delete(id);
    else {
      this.nodes.set(id, node);
      this.count(node, 1);
    }
    this.log.push(id);
  }

  private count({ taints, pods }: NodeInfo, one: 1 | -1): void {
    if (taints != null && taints.length > 0) this.tainted += one;
    if (taints?.some(isSoft)) this.softTainted += one;
    for (const pod of pods) {
      if (pod.constraints == null) continue;
      const rules = this.rulesOf(pod);
      for (const rule of rules.apart) this.countAntiAffinity(rule, one);
    }
  }

  private countAntiAffinity(rule: AffinityTerm, one: 1 | -1): void {
    const term = this.antiAffinities.get(rule.text) ?? { ...rule, holders: 0 };
    term.holders += one;
    if (term.holders === 0) this.antiAffinities.delete(rule.text);
    else this.antiAffinities.set(rule.text, term);
  }
}

/** The hostname label defaults to the node's ID. */
export function labelsBy(id: string, attributes: Labels): Labels {
  return { "kubernetes.io/hostname": id, ...attributes };
}
