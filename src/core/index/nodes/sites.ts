import { ascending } from "../../base/order.js";
import type { AskedMember, Site, Sites } from "../../contract/host.js";
import type { NodeID } from "../../model/node/node.js";
import type { Resources } from "../../model/resources/resources.js";
import type { MemberEntry, NodeEntry, PartitionEntry } from "../entries.js";

/** A node as passed to host callbacks. Its members are listed lazily. */
export class NodeSite implements Site {
  readonly id: NodeID;
  readonly attributes: Readonly<Record<string, string>>;
  private list: readonly AskedMember[] | null = null;

  constructor(private readonly node: Omit<NodeEntry, "site">) {
    this.id = node.id;
    this.attributes = node.attributes;
  }

  get total(): Resources {
    return this.node.capacity;
  }

  get members(): readonly AskedMember[] {
    this.list ??= Object.freeze([...this.node.members].map(askedMember).sort(byArrival));
    return this.list;
  }

  /** Invalidates the member list. */
  renew(): void {
    this.list = null;
  }
}

const byArrival = ascending<AskedMember>(({ arrival }) => arrival);

/** A partition's nodes as passed to host callbacks in one call. */
export class PartitionSites implements Sites {
  readonly changed: Site[] = [];

  constructor(
    readonly partitionName: string,
    private readonly nodes: ReadonlyMap<NodeID, NodeEntry>,
  ) {}

  get all(): Iterable<Site> {
    return [...this.nodes.values()].map(({ site }) => site);
  }
}

/** A member as passed to host callbacks. */
export function askedMember(member: MemberEntry): AskedMember {
  const { resources } = member.size;
  if (member.asked?.resources !== resources) {
    member.asked = Object.freeze({ ...member.shape, resources });
  }
  return member.asked;
}

/** A partition's nodes for host callbacks, cached for this call. */
export function sitesOf(partition: PartitionEntry): Sites {
  partition.sites ??= new PartitionSites(partition.name, partition.nodes);
  return partition.sites;
}

/** Adds a member to a node's members. */
export function enterNode(member: MemberEntry, node: NodeEntry): void {
  node.members.add(member);
  noteSite(member.app.partition, node);
}

/** Removes a member from a node's members. */
export function leaveNode(member: MemberEntry, node: NodeEntry): void {
  if (node.members.delete(member)) noteSite(member.app.partition, node);
}

function noteSite({ sites }: PartitionEntry, { site }: NodeEntry): void {
  site.renew();
  sites?.changed.push(site);
}
