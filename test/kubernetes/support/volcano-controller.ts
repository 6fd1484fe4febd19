import { setTimeout as sleep } from "node:timers/promises";
import type { Json } from "../bed/api.js";
import { create, pathOf } from "../bed/apply.js";
import type { Bed } from "../bed/start-bed.js";
import { annotated, merge, volcanoGroup } from "./objects.js";

/** The annotation by which a pod names its Volcano PodGroup. */
export const groupKey = "scheduling.k8s.io/group-name";

/**
 * Stands in for Volcano's controller. It gives the owner of each new pod a PodGroup with the minimum
 * of its `group-min-member`, and then annotates the pod.
 */
export class VolcanoController {
  /** By default a pod is grouped at once. */
  delayOf: (pod: Json) => number = () => 0;
  /** With another prefix, ganger does not recognize the controller, and waits only four seconds. */
  groupPrefix = "podgroup";
  /** By name: how long each pod has taken, including the requests. */
  readonly tookMs = new Map<string, number>();
  private readonly groups = new Map<string, Promise<string>>();
  private readonly tasks: Promise<void>[] = [];

  constructor(private readonly bed: Bed) {}

  onEvent(type: string, pod: Json): void {
    if (type === "ADDED" && pod.spec.schedulerName === "volcano") this.tasks.push(this.group(pod));
  }

  /** How many pods it has seen. */
  get seen(): number {
    return this.tasks.length;
  }

  /** Waits until it has handled those pods. */
  async settle(): Promise<void> {
    await Promise.all(this.tasks);
  }

  private async group(pod: Json): Promise<void> {
    const seenAt = performance.now();
    const [owner] = pod.metadata.ownerReferences;
    if (!this.groups.has(owner.uid)) this.groups.set(owner.uid, this.createGroup(owner));
    await sleep(this.delayOf(pod));
    const edit = annotated({ [groupKey]: await this.groups.get(owner.uid) });
    await this.bed.api.patch(pathOf(pod), edit).catch((error) => {
      // The pod is gone, or the queue policy refuses the edit because it is bound.
      if (error.status !== 404 && error.status !== 403) throw error;
    });
    this.tookMs.set(pod.metadata.name, performance.now() - seenAt);
  }

  private async createGroup(owner: Json): Promise<string> {
    const { metadata } = await this.bed.api.get(pathOf({ ...owner, metadata: owner }));
    const count = metadata.annotations["scheduling.volcano.sh/group-min-member"];
    const group = volcanoGroup({
      minMember: Number(count),
      minResources: { cpu: count, pods: count },
    });
    const name = `${this.groupPrefix}-${owner.uid}`;
    await create(this.bed, merge(group, { metadata: { name } }));
    return name;
  }
}
