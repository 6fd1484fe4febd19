import type { Json } from "../bed/api.js";
import { stoppedKubeletKey } from "../bed/stages.js";
import { yunikorn } from "./objects.js";

/** A pod whose kubelet has stopped leaves its queue before it is gone. */
const holdsNode = ({ metadata, spec, status }: Json): boolean =>
  spec.nodeName !== undefined &&
  !["Failed", "Succeeded"].includes(status.phase) &&
  !(metadata.deletionTimestamp && metadata.annotations?.[stoppedKubeletKey]);

/** Placeholder pods have their queue in an annotation. */
export const queueOf = ({ metadata }: Json): string | undefined =>
  metadata.labels?.[`${yunikorn}/queue`] ?? metadata.annotations?.[`${yunikorn}/queue`];

/** Checks every version of a cluster whose pods need a node each, terminating pods included. */
export class PodWatch {
  readonly violations = new Set<string>();
  /** The most pods that had a node at one time. */
  peak = 0;
  private readonly holders = new Map<string, Json>();

  /**
   * @param quotas  in pods, by queue
   * @param log  receives a line whenever a pod is created, gets a node or frees it
   */
  constructor(
    private readonly quotas: Readonly<Record<string, number>>,
    private readonly log: (line: string) => void,
  ) {}

  onEvent(type: string, pod: Json): void {
    const { name, uid } = pod.metadata;
    const holds = type !== "DELETED" && holdsNode(pod);
    if (type === "ADDED") this.log(`  ${name} is created`);
    if (holds !== this.holders.has(uid)) {
      const cause = pod.status.conditions?.find(({ type }: Json) => type === "DisruptionTarget");
      this.log(
        `  ${name} ${holds ? "takes" : "frees"} ${pod.spec.nodeName} ${cause?.reason ?? ""}`,
      );
    }
    if (holds) this.holders.set(uid, pod);
    else this.holders.delete(uid);
    const holders = [...this.holders.values()];
    const names = (pods: readonly Json[]) => pods.map(({ metadata }) => metadata.name).join(" ");
    this.peak = Math.max(this.peak, holders.length);
    for (const [queue, quota] of Object.entries(this.quotas)) {
      const own = holders.filter((each) => queueOf(each) === queue);
      if (own.length > quota) this.violations.add(`${queue} exceeds its quota: ${names(own)}`);
    }
    const neighbours = holders.filter(({ spec }) => spec.nodeName === pod.spec.nodeName);
    if (neighbours.length > 1) this.violations.add(`a node is overcommitted: ${names(neighbours)}`);
  }
}
