import type { AskedMember, Site, Sites } from "../core/contract/host.js";
import type { Book, Machine, Pod } from "./book.js";
import type { Labels } from "./constraints.js";
import { type Count, DomainCounts } from "./domain-counts.js";
import type { Namespaces } from "./namespaces.js";
import type { NamedMachine } from "./node-rules.js";
import type { AffinityTerm, PodRules } from "./pod-rules.js";
import { isSoft } from "./taints.js";

/** A node with all pods that stand there, those that the core does not know included. */
export interface NodeInfo extends NamedMachine {
  readonly pods: readonly Pod[];
  /** What it was made of: while that is the same, so is the place. */
  readonly source: Source;
}

interface Source {
  readonly machine: Machine | null;
  readonly members: readonly AskedMember[];
  readonly others: readonly Pod[];
}

/** A rule that keeps pods away from those who have it, and how many of these stand somewhere. */
interface ExistingAntiAffinity extends AffinityTerm {
  holders: number;
}

const noPods: readonly Pod[] = [];

/** So many notes and tallies are kept. */
const [maxLogLength, maxCounters] = [10_000, 256];

/**
 * Who stands where in one partition, kept up to date from question to question: what has not
 * changed is not counted again.
 */
export class TopologyCounts {
  readonly nodes = new Map<string, NodeInfo>();
  /** The nodes that changed, in that order; another list where all is to be counted anew. */
  log: string[] = [];
  /** How many nodes have a taint. */
  tainted = 0;
  /** How many have one that is a mere preference. */
  softTainted = 0;
  readonly antiAffinities = new Map<string, ExistingAntiAffinity>();
  private readonly counters = new Map<string, DomainCounts>();
  private sites: Sites | undefined;
  private read = 0;
  private version = 0;
  /** Where somebody who is to be replaced was left out. */
  private lacking: Site | undefined;
  /** Whether it has ever mattered who stands where: labels of pods are not looked at before. */
  private isTrackingPods = false;

  constructor(
    private readonly book: Book,
    readonly rulesOf: (pod: Pod) => PodRules,
    private readonly namespaces: Namespaces,
  ) {}

  /** Learns what has changed since the last question. */
  update(sites: Sites): void {
    const { changed } = sites;
    if (this.lacking !== undefined) this.visit(this.lacking);
    this.lacking = undefined;
    if (sites !== this.sites) this.rescan(sites);
    else for (; this.read < changed.length; this.read++) this.visit(changed[this.read]);
    this.read = changed.length;
    if (this.log.length > maxLogLength) this.log = [];
  }

  /** Leaves out somebody who is to be replaced, until the next question. */
  leaveOut(member: AskedMember, site: Site): void {
    this.lacking = site;
    this.visit(
      site,
      site.members.filter((each) => each !== member),
    );
  }

  /** From now on it matters who stands where. */
  trackPods(): void {
    if (this.isTrackingPods) return;
    this.isTrackingPods = true;
    this.sites = undefined;
  }

  /** The tally of that text, up to date. */
  domainCounts(count: Count): DomainCounts {
    const known = this.counters.get(count.text);
    const domainCounts = known ?? new DomainCounts(this, count);
    // The one that was asked for last is the last to go.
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
    const pods = [...members.flatMap((member) => this.book.podOf(member) ?? []), ...others];
    const { labels, taints } = machine ?? { labels: labelsBy(id, attributes), taints: [] };
    this.put(id, { id, labels, taints, pods, source: { machine, members, others } });
  }

  /** Whether the members of a place still stand for the same pods. */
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

/** A node of which nothing else is known: whoever spreads over hosts finds its name. */
function labelsBy(id: string, attributes: Labels): Labels {
  return { "kubernetes.io/hostname": id, ...attributes };
}
