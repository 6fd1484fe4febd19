import type { Millis } from "../../core/base/time.js";
import type { WaitingPod } from "../mapping/waiting-pods.js";
import { type Api, ApiError } from "./api.js";
import { timeOf, warningAbout } from "./event.js";
import { StatusThrottle, type StatusUpdate } from "./status-throttle.js";

/**
 * Writes to the cluster why pods wait, where people look for it: in the condition `PodScheduled`,
 * and in an event for each kind of obstacle that a pod has met.
 */
export class StatusWriter {
  private readonly plan: StatusThrottle;
  private isWriting = false;

  /**
   * @param onFault  hears what went wrong; it is tried again
   * @param perSecond  how many pods may be written about in a second, with two requests each
   */
  constructor(
    private readonly api: Api,
    private readonly onFault: (fault: ApiError) => void,
    perSecond = 20,
  ) {
    this.plan = new StatusThrottle(perSecond);
  }

  /**
   * Writes what is new, as much of it as may be written now. Call it every second or so; while it
   * still writes, another call does nothing.
   *
   * @param pods  all that wait
   * @param now  of the wall clock
   */
  async update(pods: Iterable<WaitingPod>, now: Millis): Promise<void> {
    if (this.isWriting) return;
    this.isWriting = true;
    try {
      await Promise.all(this.plan.choose(pods, now).map((update) => this.write(update, now)));
    } finally {
      this.isWriting = false;
    }
  }

  private async write(update: StatusUpdate, now: Millis): Promise<void> {
    try {
      await this.writeCondition(update, now);
      await this.writeEvent(update, now);
    } catch (fault) {
      if (!(fault instanceof ApiError)) throw fault;
      this.plan.retry(update.pod);
      // The pod has gone, or another one has its name: we shall hear of that.
      if (fault.status !== 404 && fault.status !== 409) this.onFault(fault);
    }
  }

  private async writeCondition({ pod, isFirst }: StatusUpdate, now: Millis): Promise<void> {
    const since = isFirst ? { lastTransitionTime: timeOf(now) } : {};
    // An autoscaler adds nodes for whoever is unschedulable.
    const reason = pod.wantsNode ? "Unschedulable" : "SchedulingSkipped";
    const why = { reason, message: pod.sentence };
    const after = await this.patchCondition(
      pod,
      { status: "False", ...why, ...since },
      pod.nominatedNodeName,
    );
    if (after.spec?.nodeName === undefined) return;
    // It was bound meanwhile, and this has written over what the server said then.
    const bound = { reason: null, message: null, lastTransitionTime: timeOf(now) };
    await this.patchCondition(pod, { status: "True", ...bound });
  }

  private patchCondition(
    { uid, namespace, name }: WaitingPod,
    change: object,
    nominatedNodeName: string | null = null,
  ): Promise<{ readonly spec?: { readonly nodeName?: string } }> {
    const conditions = [{ type: "PodScheduled", ...change }];
    const path = `/api/v1/namespaces/${namespace}/pods/${name}/status`;
    const patch = { metadata: { uid }, status: { conditions, nominatedNodeName } };
    const contentType = "application/strategic-merge-patch+json";
    return this.api.request("PATCH", path, patch, { contentType });
  }

  /** An event expires after an hour, and it outlives us: it may be there or not. */
  private async writeEvent({ pod, times }: StatusUpdate, now: Millis): Promise<void> {
    const path = `/api/v1/namespaces/${pod.namespace}/events`;
    const { uid, namespace, name: podName, kind, sentence: message } = pod;
    const subject = { kind: "Pod", namespace, name: podName, uid } as const;
    const name = `${uid}.${kind}`;
    const news = { message, lastTimestamp: timeOf(now), count: times };
    const create = () =>
      this.api.request("POST", path, {
        ...warningAbout(subject, "FailedScheduling", message, now),
        ...news,
        metadata: { namespace, name },
      });
    const change = () =>
      this.api.request("PATCH", `${path}/${name}`, news, {
        contentType: "application/merge-patch+json",
      });
    await (times === 1 ? orElse(create, 409, change) : orElse(change, 404, create));
  }
}

/** Does the second where the first is refused with this status. */
async function orElse(
  first: () => Promise<object>,
  status: number,
  second: () => Promise<object>,
): Promise<void> {
  try {
    await first();
  } catch (fault) {
    if (!(fault instanceof ApiError) || fault.status !== status) throw fault;
    await second();
  }
}
