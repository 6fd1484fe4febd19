import { delayOf } from "../../report/metrics/preemption-cost.js";
import { largestNodeOf, nodeFinder } from "../../sim/edits/resize-cluster.js";
import type { JobRecord } from "../../sim/run/run-record.js";
import { timeIn } from "../../sim/run/wait-split.js";
import type { NodePlan, Workload } from "../../sim/workload.js";
import type { Target } from "./arguments.js";

/** A value of the setting `add-nodes`: copies of the largest node, or a text such as `2xgpu-01`. */
export type AddedNodes = number | string;

/**
 * The order in which `size` adds nodes. Each step simulates the cluster so far, and copies the node
 * that suits most of the late jobs: a backlog in two partitions grows both, by turns. A larger size
 * only extends a smaller one, so the search can bisect. A step adds a quarter of the nodes before
 * it, which keeps the number of simulations logarithmic.
 */
export class GrowthPlan {
  /** The nodes to copy, in order. */
  private readonly models: NodePlan[] = [];
  /** By job, the best node for each of its task groups. */
  private readonly needs: ReadonlyMap<string, readonly NodePlan[]>;
  private readonly choices: readonly NodePlan[];

  /**
   * @param quotasGrow  whether new nodes also help a job that waits for a quota or limit
   * @param jobsWith  simulates the cluster with more nodes
   */
  constructor(
    private readonly workload: Workload,
    private readonly target: Target,
    private readonly quotasGrow: boolean,
    private readonly jobsWith: (added: AddedNodes) => readonly JobRecord[],
  ) {
    const nodeFor = nodeFinder(workload);
    this.needs = new Map(
      workload.jobs.map(({ id, groups }) => [id, groups.flatMap((group) => nodeFor(group) ?? [])]),
    );
    this.choices = [...new Set([...this.needs.values()].flat())];
  }

  /** The first nodes of the plan. */
  take(count: number): AddedNodes {
    const { models, choices } = this;
    while (models.length < count) {
      const needed = choices.length > 1 ? this.findMostNeeded() : choices[0];
      const model = needed ?? models.at(-1) ?? largestNodeOf(this.workload);
      const step = needed ? Math.ceil((models.length + 1) / 4) : count - models.length;
      models.push(...Array.from({ length: step }, () => model));
    }
    const kinds = [...Map.groupBy(models.slice(0, count), ({ id }) => id)];
    if (kinds.every(([id]) => id === largestNodeOf(this.workload).id)) return count;
    return kinds.map(([id, { length }]) => `${length}x${id}`).join("+");
  }

  /** The node whose copies would help the late jobs most. Undefined if no job waits for nodes. */
  private findMostNeeded(): NodePlan | undefined {
    const { statistic, limitMs } = this.target;
    const scores = new Map<NodePlan, { late: number; totalMs: number }>();
    for (const job of this.jobsWith(this.take(this.models.length))) {
      const delayMs = delayOf(job) ?? 0;
      const limitedMs = this.quotasGrow ? 0 : timeIn(job, "quota") + timeIn(job, "userLimit");
      // Only the part of the delay that more nodes could shorten counts.
      const lackMs = delayMs - limitedMs - timeIn(job, "other");
      if (lackMs <= 0) continue;
      for (const node of this.needs.get(job.id) ?? []) {
        const score = scores.getOrInsertComputed(node, () => ({ late: 0, totalMs: 0 }));
        // A percentile or a maximum depends on the jobs beyond the limit, and a mean on the total.
        if (statistic !== "mean" && delayMs > limitMs) score.late += lackMs / delayMs;
        score.totalMs += lackMs;
      }
    }
    return [...scores].sort(([, a], [, b]) => b.late - a.late || b.totalMs - a.totalMs)[0]?.[0];
  }
}
