// The host, which is the program around the core, can filter and score nodes with callbacks, for
// example for pod affinity. These callbacks must not see the mutable index. This file gives them
// read-only views instead: a *site* for a node, and an `AskedMember` for an ask or allocation. The
// views are built on first use, and cached until their subject changes.
//
// A host may keep counts of its own, such as pods per zone. So the views of a partition also list
// the sites whose members have changed, and the host need not read every node in each call.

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

/** The fields of a node that its site shows. */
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
  /**
   * The sites whose members have changed since this object was created, in order and with repeats.
   */
  readonly changed: Site[] = [];
  /** Whether it has been passed to the host. */
  isSeen = false;

  /** @param changedBefore  the `changed` of the object that this one follows */
  constructor(
    readonly partitionName: string,
    private readonly nodes: ReadonlyMap<NodeID, HostNode>,
    readonly changedBefore?: readonly Site[],
  ) {}

  /**
   * Returns the object for the next call. One that the host has not seen stays in use, so that a
   * call without filters loses no changes, unless it lists more changes than there are nodes.
   */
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
