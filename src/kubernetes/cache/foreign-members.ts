import type { PodFacts } from "../objects/pods/read-pod.js";
import { MultiMap } from "./multi-map.js";

/**
 * The gang members that belong to other schedulers, including those that have succeeded. While a
 * namespace moves to ganger or back, a gang can have members on both sides.
 */
export class ForeignMembers {
  private readonly byUID = new Map<string, PodFacts>();
  private readonly byApplication = new MultiMap<string, PodFacts>();

  /** Adds a pod, which must have the application ID that it would have under ganger. */
  add(pod: PodFacts): void {
    this.byUID.set(pod.uid, pod);
    this.byApplication.add(pod.applicationID, pod);
  }

  remove(uid: string): PodFacts | undefined {
    const pod = this.byUID.get(uid);
    if (pod !== undefined) this.byApplication.delete(pod.applicationID, pod);
    this.byUID.delete(uid);
    return pod;
  }

  listSucceeded(): readonly PodFacts[] {
    return [...this.byUID.values()].filter(({ hasEnded }) => hasEnded);
  }

  /**
   * Lists the foreign members in the gang of one of ganger's pods, except the successes of an
   * earlier run.
   */
  listBeside({ applicationID, namespace, controller, createdAt }: PodFacts): readonly PodFacts[] {
    return [...this.byApplication.get(applicationID)].filter(
      (pod) =>
        pod.namespace === namespace &&
        (!pod.hasEnded || pod.controller === controller || pod.createdAt >= createdAt),
    );
  }
}
