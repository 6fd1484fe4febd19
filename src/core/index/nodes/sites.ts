import { optional } from "../../base/optional.js";
import { ascending } from "../../base/order.js";
import type { AskedMember, Site, Sites } from "../../contract/host.js";
import type { DeviceAssignment } from "../../model/application/allocation.js";
import type { MemberShape } from "../../model/application/ask.js";
import type { NodeID } from "../../model/node/node.js";
import type { Size } from "../../model/resources/amounts.js";
import type { Resources } from "../../model/resources/resources.js";

/** The fields of a member that host callbacks see. */
export interface HostMember {
  shape: MemberShape;
  size: Size;
  devices: DeviceAssignment | undefined;
  /** Its cached form for host callbacks. */
  asked: AskedMember | null;
}

interface PlacedMember extends HostMember {
  readonly app: { readonly partition: HostPartition };
}

interface SiteSource extends Pick<Site, "id" | "attributes"> {
  readonly capacity: Resources;
  readonly members: Set<HostMember>;
}

interface HostNode extends SiteSource {
  readonly site: NodeSite;
}

interface HostPartition {
  readonly name: string;
  readonly nodes: ReadonlyMap<NodeID, HostNode>;
  sites: PartitionSites | null;
}

/** A node as passed to host callbacks. Its members are listed lazily. */
export class NodeSite implements Site {
  readonly id: NodeID;
  readonly attributes: Readonly<Record<string, string>>;
  private list: readonly AskedMember[] | null = null;

  constructor(private readonly node: SiteSource) {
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
  isSeen = false;

  constructor(
    readonly partitionName: string,
    private readonly nodes: ReadonlyMap<NodeID, HostNode>,
    readonly changedBefore?: readonly Site[],
  ) {}

  /** One that no host has seen stays in use, so that a call without filters loses no changes. */
  forNextCall(): PartitionSites {
    if (!this.isSeen && this.changed.length <= this.nodes.size) return this;
    return new PartitionSites(this.partitionName, this.nodes, this.changed);
  }

  get all(): Iterable<Site> {
    return [...this.nodes.values()].map(({ site }) => site);
  }
}

/** A member as passed to host callbacks. */
export function askedMember(member: HostMember): AskedMember {
  const { resources } = member.size;
  if (member.asked?.resources !== resources || member.asked.devices !== member.devices) {
    member.asked = Object.freeze(
      Object.assign({}, member.shape, { resources }, optional("devices", member.devices)),
    );
  }
  return member.asked;
}

/** A partition's nodes for host callbacks, cached for this call. */
export function sitesOf(partition: HostPartition): Sites {
  partition.sites ??= new PartitionSites(partition.name, partition.nodes);
  partition.sites.isSeen = true;
  return partition.sites;
}

/** Adds a member to a node's members. */
export function enterNode(member: PlacedMember, node: HostNode): void {
  node.members.add(member);
  markSiteChanged(member.app.partition, node);
}

/** Removes a member from a node's members. */
export function leaveNode(member: PlacedMember, node: HostNode): void {
  if (node.members.delete(member)) markSiteChanged(member.app.partition, node);
}

/** Tells the host that the members of a node have changed. */
export function markSiteChanged({ sites }: HostPartition, { site }: HostNode): void {
  site.renew();
  sites?.changed.push(site);
}
