import type { Machine } from "../../constraints/book.js";
import type { Taint } from "../../constraints/constraints.js";
import { type Book, constraintsHost, type Pod } from "../../constraints/index.js";
import type { Millis } from "../../core/base/time.js";
import type { HostCallbacks } from "../../core/contract/host.js";
import type { Request } from "../../core/contract/input.js";
import type { MemberName } from "../../core/model/application/claim.js";
import type { SchedulerState } from "../../core/model/state.js";
import { isStandInKey } from "../cache/entries.js";
import type { Texts } from "../objects/parsing/object-meta.js";
import type { Notes, PodNote, ReasonNote } from "./format.js";

/** The pods and nodes of a segment as far as it has been read, for the node filters of a replay. */
export class RecordedCluster {
  /** The filters for selectors, affinity, taints, spread and ports. */
  readonly host: HostCallbacks;
  /** By application ID. */
  readonly reasons = new Map<string, NonNullable<ReasonNote["reason"]>>();
  /** Whether a pod has had volumes, devices or refused nodes, so that a replay may differ. */
  hasHiddenFilters = false;
  /** The scheduler was recording until at least this time. */
  recordedUntil: Millis = 0;
  private readonly pods = new Map<string, PodNote>();
  private readonly nodes = new Map<string, Machine>();
  private readonly foreignPods = new Map<string, readonly PodNote[]>();
  private readonly namespaces = new Map<string, Texts>();

  constructor() {
    const book: Book = {
      podOf: ({ applicationID, key }) =>
        this.findPod({ applicationID, allocationKey: key }) ?? null,
      nodeOf: (name) => this.nodes.get(name) ?? null,
      othersOn: (name): readonly Pod[] => this.foreignPods.get(name) ?? none,
      labelsOfNamespace: (name) => this.namespaces.get(name) ?? {},
    };
    this.host = constraintsHost(book);
  }

  findPod({ applicationID, allocationKey }: MemberName): PodNote | undefined {
    return this.pods.get(`${applicationID} ${allocationKey}`);
  }

  /** Whether a member only served to restore a held place, and was never a pod. */
  isStandIn({ allocationKey }: MemberName): boolean {
    return isStandInKey(allocationKey);
  }

  taintsOf(nodeName: string): readonly Taint[] {
    return this.nodes.get(nodeName)?.taints ?? [];
  }

  applyState({ partitions: [partition] }: SchedulerState): void {
    for (const { id, attributes } of partition?.nodes.rows() ?? [])
      this.updateNode(id, { labels: attributes });
  }

  applyNotes({ pods = [], taints = [], namespaces = [], reasons = [], hasRefusals }: Notes): void {
    this.hasHiddenFilters ||= hasRefusals === true;
    for (const pod of pods) {
      this.hasHiddenFilters ||= pod.hasClaims === true;
      const { applicationID, key, nodeName } = pod;
      this.pods.set(`${applicationID} ${key}`, pod);
      if (nodeName !== undefined) this.foreignPods.set(nodeName, [...this.othersThan(pod), pod]);
    }
    for (const [name, own] of taints) this.updateNode(name, { taints: own });
    for (const [name, labels] of namespaces) this.namespaces.set(name, labels);
    for (const { applicationID, reason } of reasons) {
      if (reason === undefined) this.reasons.delete(applicationID);
      else this.reasons.set(applicationID, reason);
    }
  }

  /** Call this before the requests reach the core. */
  applyRequests(requests: readonly Request[]): void {
    for (const request of requests) {
      if (request.kind === "node" && request.attributes)
        this.updateNode(request.nodeID, { labels: request.attributes });
      if (request.kind !== "releaseAllocation" || request.applicationID !== "") continue;
      const pod = this.findPod({ applicationID: "", allocationKey: request.allocationKey ?? "" });
      if (pod?.nodeName !== undefined) this.foreignPods.set(pod.nodeName, this.othersThan(pod));
    }
  }

  private othersThan({ nodeName = "", key }: PodNote): readonly PodNote[] {
    return (this.foreignPods.get(nodeName) ?? none).filter((other) => other.key !== key);
  }

  private updateNode(name: string, fields: Partial<Machine>): void {
    this.nodes.set(name, { labels: {}, ...this.nodes.get(name), ...fields });
  }
}

const none: readonly PodNote[] = [];
