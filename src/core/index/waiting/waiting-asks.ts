import { fitsOn, freeOn, headroomAt, waitListIn } from "../capacity.js";
import { OrderedList } from "../collections/ordered.js";
import type { ApplicationEntry, MemberEntry, NodeEntry, QuotaScope } from "../entries.js";
import { isOpen } from "../nodes/node-index.js";
import { backoffOrder, ReservationDeadlines } from "./deadlines.js";
import { requeue, type WaitEntry, WaitList } from "./wait-list.js";

/**
 * Owns the pending asks of a partition that cannot be scheduled now: where they wait, and the
 * events after which they are tried again. An event visits only the asks that it may help.
 * Source: L-03.
 */
export class WaitingAsks {
  /** Asks that would reserve a node, but found none unreserved. */
  readonly forUnreservedNode = new WaitList();
  /** Asks whose required node does not exist. */
  readonly forNewNode = new WaitList();
  /** Gangs that any change on any node may help. */
  readonly forAnyNodeChange = new WaitList();
  /** Gangs behind a blocked gang, which may turn out to be infeasible. Source: L-16. */
  readonly forSmallerCluster = new WaitList();
  /** Infeasible gangs, until nodes or quotas change. */
  readonly forClusterChange = new WaitList();
  /** Asks that the host refused, until the next call or a placement that matches their hint. */
  readonly forHost = new WaitList();
  /** Asks that a reservation blocks, until it changes or the next call. */
  readonly forReservation = new WaitList();
  /** Asks that a host predicate refused one by one. */
  readonly refused: MemberEntry[] = [];
  /** When asks are tried again although nothing else has happened. */
  readonly deadlines = new ReservationDeadlines();
  /** Applications in backoff, the earliest to resume first. */
  readonly inBackoff = new OrderedList(backoffOrder);
  /** Applications to be indexed again before the next scheduling attempt. */
  readonly toReindex: ApplicationEntry[] = [];
  private readonly byResource = new Map<number, WaitList>();
  private readonly byNode = new Map<NodeEntry, WaitList>();
  private readonly freedScopes = new Set<QuotaScope>();
  private readonly freedNodes = new Set<NodeEntry>();

  /** Where asks wait that lack one resource type on every node. */
  forResource(type: number): WaitList {
    return waitListIn(this.byResource, type);
  }

  /** Where preemptors wait for any change on their nominated node. */
  forNode(node: NodeEntry): WaitList {
    return waitListIn(this.byNode, node);
  }

  /** Notes that a quota scope may have more headroom. */
  freeScope(scope: QuotaScope): void {
    if (scope.waitLists.size > 0) this.freedScopes.add(scope);
  }

  /** Notes that a node may have more free capacity. */
  freeNode(node: NodeEntry): void {
    this.forAnyNodeChange.requeueUpTo(0);
    if (this.byNode.size > 0) {
      this.byNode.get(node)?.requeueUpTo(0);
      this.byNode.delete(node);
    }
    if (this.byResource.size > 0 || !isOpen(node)) this.freedNodes.add(node);
  }

  /** Requeues the asks for which enough has been freed. */
  requeue(): void {
    const { freedScopes, freedNodes } = this;
    if (freedScopes.size > 0) {
      for (const scope of freedScopes) {
        for (const [resource, waitList] of scope.waitLists)
          waitList.requeueUpTo(headroomAt(scope, resource));
      }
      freedScopes.clear();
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
    const fits = ({ size }: WaitEntry): boolean => size !== null && fitsOn(node, size);
    for (const [type, waitList] of this.byResource) waitList.requeueUpTo(freeOn(node, type), fits);
  }
}

function requeueClaimants(node: NodeEntry): void {
  for (const { askSet, size } of node.claims) {
    const askClass = askSet?.askClass;
    if (askClass && askClass.waitEntries.length > 0 && fitsOn(node, size)) requeue(askClass);
  }
}
