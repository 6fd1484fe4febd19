import { Alarms, pauseOrder } from "./alarms.js";
import { Door, goOn, type Stay } from "./door.js";
import type { Account, ApplicationEntry, MemberEntry, NodeEntry } from "./entries.js";
import { isOpen } from "./node-index.js";
import { OrderedList } from "./ordered.js";
import { doorIn, fitsOn, freeOn, roomAt } from "./scarcity.js";

/**
 * Owns the pending asks of a partition that cannot be scheduled now: where they wait, and the
 * events after which they are tried again. An event visits only the asks that it may help.
 * Source: L-03.
 */
export class WaitingAsks {
  /** Asks that would reserve a node, but found none unreserved. */
  readonly forUnreservedNode = new Door();
  /** Asks whose required node does not exist. */
  readonly forNewNode = new Door();
  /** Gangs that any change on any node may help. */
  readonly forAnyNodeChange = new Door();
  /** Gangs behind a blocked gang, which may turn out to be infeasible. Source: L-16. */
  readonly forSmallerCluster = new Door();
  /** Infeasible gangs, until nodes or quotas change. */
  readonly forClusterChange = new Door();
  /** Asks that the host refused, until the next call or a placement that matches their hint. */
  readonly forHost = new Door();
  /** Asks that a reservation blocks, until it changes or the next call. */
  readonly forReservation = new Door();
  /** Asks that a host predicate refused one by one. */
  readonly refused: MemberEntry[] = [];
  /** When asks are tried again although nothing else has happened. */
  readonly alarms = new Alarms();
  /** Applications in backoff, the earliest to resume first. */
  readonly paused = new OrderedList(pauseOrder);
  /** Applications to be indexed again before the next scheduling attempt. */
  readonly moved: ApplicationEntry[] = [];
  private readonly byResource = new Map<number, Door>();
  private readonly byNode = new Map<NodeEntry, Door>();
  private readonly freedAccounts = new Set<Account>();
  private readonly freedNodes = new Set<NodeEntry>();

  /** Where asks wait that lack one resource type on every node. */
  forResource(type: number): Door {
    return doorIn(this.byResource, type);
  }

  /** Where preemptors wait for any change on their nominated node. */
  forNode(node: NodeEntry): Door {
    return doorIn(this.byNode, node);
  }

  /** Notes that a quota scope may have more headroom. */
  freeAccount(account: Account): void {
    if (account.doors.size > 0) this.freedAccounts.add(account);
  }

  /** Notes that a node may have more free capacity. */
  freeNode(node: NodeEntry): void {
    this.forAnyNodeChange.open(0);
    if (this.byNode.size > 0) {
      this.byNode.get(node)?.open(0);
      this.byNode.delete(node);
    }
    if (this.byResource.size > 0 || !isOpen(node)) this.freedNodes.add(node);
  }

  /** Requeues the asks for which enough has been freed. */
  requeue(): void {
    const { freedAccounts, freedNodes } = this;
    if (freedAccounts.size > 0) {
      for (const account of freedAccounts) {
        for (const [what, door] of account.doors) door.open(roomAt(account, what));
      }
      freedAccounts.clear();
    }
    if (freedNodes.size > 0) {
      for (const node of freedNodes) {
        if (node.claims.size > 0) requeueClaimants(node);
        else if (node.schedulable) this.requeueFor(node);
      }
      freedNodes.clear();
    }
  }

  /** An ask waits for its scarcest type, but needs its whole size on the node. */
  private requeueFor(node: NodeEntry): void {
    const fits = ({ size }: Stay): boolean => size !== null && fitsOn(node, size);
    for (const [type, door] of this.byResource) door.open(freeOn(node, type), fits);
  }
}

function requeueClaimants(node: NodeEntry): void {
  for (const { bundle, size } of node.claims) {
    const line = bundle?.line;
    if (line && line.stays.length > 0 && fitsOn(node, size)) goOn(line);
  }
}
