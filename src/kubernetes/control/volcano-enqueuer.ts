import type { Millis } from "../../core/base/time.js";
import { isTenant } from "../cache/adoption.js";
import type { ClusterBook } from "../cache/cluster-book.js";
import { schedulerNamesOf } from "../cache/scheduler-names.js";
import type { PodGroupFacts } from "../objects/declarations/read-pod-group.js";
import type { OwnerReference } from "../objects/parsing/object-meta.js";
import { type Api, ApiError } from "./api.js";
import { patchStatus } from "./pod-group-phase.js";

/** Volcano's and Kubeflow's jobs get no pods while their PodGroup is Pending. */
const waitingKinds = /^(batch\.volcano\.sh|kubeflow\.org)\/\w+ \w*Job$/;
const maxPerCall = 20;
const retryMs = 30_000;

/**
 * Moves Volcano PodGroups to the phase Inqueue. Their pods do not exist yet, so the owning workload
 * or the tenant label shows whether they are meant for this scheduler.
 */
export class VolcanoEnqueuer {
  /** By UID of a Pending group: when it is next handled. Infinity: it is another scheduler's. */
  private dueAt = new Map<string | undefined, Millis>();

  constructor(
    private readonly api: Api,
    private readonly onFault: (fault: ApiError) => void,
  ) {}

  /** Handles some of the Pending groups. Call it about once a second. */
  async update(book: ClusterBook, now: Millis): Promise<void> {
    const { podGroups, settings } = book;
    const pending = [...podGroups.values()].flatMap((group) => {
      const owner = group.pendingOwner;
      return owner && waitingKinds.test(`${owner.apiVersion} ${owner.kind}`)
        ? { group, owner, at: this.dueAt.get(group.uid) ?? now }
        : [];
    });
    this.dueAt = new Map(pending.map(({ group, at }) => [group.uid, at]));
    // A group that was left to another scheduler is due again once its namespace gets the tenant
    // label.
    const due = pending
      .filter(({ at, group }) => at <= now || (at === Infinity && isTenant(book, group.namespace)))
      .sort((a, b) => a.at - b.at)
      .slice(0, maxPerCall);
    await Promise.all(
      due.map(async ({ group, owner }) => {
        this.dueAt.set(group.uid, now + retryMs);
        try {
          if (
            isTenant(book, group.namespace) ||
            (await this.namesScheduler(group, owner, schedulerNamesOf(settings)))
          )
            await patchStatus(this.api, group, { phase: "Inqueue" });
          else this.dueAt.set(group.uid, Number.POSITIVE_INFINITY);
        } catch (fault) {
          if (!(fault instanceof ApiError)) throw fault;
          if (fault.status !== 404 && fault.status !== 409) this.onFault(fault);
        }
      }),
    );
  }

  /** Whether a group's workload names this scheduler, itself or in any of its pod templates. */
  private async namesScheduler(
    { namespace }: PodGroupFacts,
    { apiVersion, kind, name }: OwnerReference,
    schedulerNames: readonly string[],
  ): Promise<boolean> {
    const collection = `/apis/${apiVersion}/namespaces/${namespace}/${kind.toLowerCase()}s`;
    const { spec = {} } = await this.api.request<{ readonly spec?: object }>(
      "GET",
      `${collection}/${encodeURIComponent(name)}`,
    );
    const text = JSON.stringify(spec);
    return schedulerNames.some((each) => text.includes(`"schedulerName":${JSON.stringify(each)}`));
  }
}
