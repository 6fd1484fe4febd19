// The host can filter and score nodes with callbacks, for example for pod affinity. These callbacks
// must not see the mutable index. This file gives them read-only views instead: a site for a node,
// and an `AskedMember` for an ask or allocation. The views are built on first use, and cached until
// their subject changes.
//
// A host may keep counts of its own, such as pods per zone, and should not have to read every node
// in each call to the core. So its callbacks also get a `PartitionSites`, which lists the sites
// whose members have changed. If a pod is placed on one of 5,000 nodes, the host recounts that one.

import { optional } from "../../base/optional.js";
import { ascending } from "../../base/order.js";
import type { AskedMember, Site, Sites } from "../../contract/host.js";
import type { DeviceAssignment } from "../../model/application/allocation.js";
import type { MemberShape } from "../../model/application/ask.js";
import type { NodeID } from "../../model/node/node.js";
import type { Size } from "../../model/resources/amounts.js";
import type { Resources } from "../../model/resources/resources.js";

/** The fields of a member from which its view is built. */
export interface HostMember {
  /** What was declared about it, such as its key and its priority. */
  shape: MemberShape;
  size: Size;
  devices: DeviceAssignment | undefined;
  /** The cache of its view; null until a callback needs it. */
  asked: AskedMember | null;
}

/** A member with the link to its partition, in which changes are listed. */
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
  /** Null until a callback needs it. Until then, no changes are listed. */
  sites: PartitionSites | null;
}

/** The core's implementation of `Site`. */
export class NodeSite implements Site {
  readonly id: NodeID;
  readonly attributes: Readonly<Record<string, string>>;
  /** The cache of `members`; null until it is read, and after a change. */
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

  renew(): void {
    this.list = null;
  }
}

const byArrival = ascending<AskedMember>(({ arrival }) => arrival);

/** A partition's nodes as passed to host callbacks in one call. */
export class PartitionSites implements Sites {
  readonly changed: Site[] = [];
  /** Whether it has been passed to the host. */
  isSeen = false;

  /**
   * Each call to the core normally has a new object, which links to the list of the one before.
   *
   * @param changedBefore  the array `changed` of the previous object; absent in the first. The host
   *   compares it by identity with the array that it last read. If they are the same, it has missed
   *   no list, and only recounts the changed sites. Otherwise it must read `all` again.
   */
  constructor(
    readonly partitionName: string,
    private readonly nodes: ReadonlyMap<NodeID, HostNode>,
    readonly changedBefore?: readonly Site[],
  ) {}

  /**
   * Returns a new object for the next call to the core, with one exception.
   *
   * If no callback ran in this call, the host has not seen the changes, so this object stays in
   * use. But once it lists more changes than there are nodes, it is replaced all the same. The host
   * then reads all nodes, which is cheaper.
   */
  forNextCall(): PartitionSites {
    if (!this.isSeen && this.changed.length <= this.nodes.size) return this;
    return new PartitionSites(this.partitionName, this.nodes, this.changed);
  }

  get all(): Iterable<Site> {
    return [...this.nodes.values()].map(({ site }) => site);
  }
}

/**
 * Returns the view of a member. The cached one is replaced if its resources or devices have
 * changed.
 */
export function askedMember(member: HostMember): AskedMember {
  const { resources } = member.size;
  if (member.asked?.resources !== resources || member.asked.devices !== member.devices) {
    member.asked = Object.freeze(
      Object.assign({}, member.shape, { resources }, optional("devices", member.devices)),
    );
  }
  return member.asked;
}

/** Returns a partition's nodes for a host callback, and records that the host has seen them. */
export function sitesOf(partition: HostPartition): Sites {
  partition.sites ??= new PartitionSites(partition.name, partition.nodes);
  partition.sites.isSeen = true;
  return partition.sites;
}

/** Puts a member on a node, and lets the host see the change. */
export function enterNode(member: PlacedMember, node: HostNode): void {
  node.members.add(member);
  markSiteChanged(member.app.partition, node);
}

/** Undoes `enterNode`. */
export function leaveNode(member: PlacedMember, node: HostNode): void {
  if (node.members.delete(member)) markSiteChanged(member.app.partition, node);
}

/** Lets the host see that a node's members have changed. */
export function markSiteChanged({ sites }: HostPartition, { site }: HostNode): void {
  site.renew();
  sites?.changed.push(site);
}
