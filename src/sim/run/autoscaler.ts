import type { Millis } from "../../core/base/time.js";
import type { HostCallbacks } from "../../core/contract/host.js";
import type { UpdateResponse } from "../../core/contract/response.js";
import type { SchedulerState } from "../../core/model/state.js";
import { outstanding } from "../../query/outstanding.js";
import type { Autoscaler as Plan } from "../workload.js";
import type { Cluster } from "./cluster.js";
import type { World } from "./world.js";

/** The delay between a change and the next scan. */
const scanDelayMs = 10_000;

/**
 * The autoscaler pauses after this many scale-ups in a row without effect, because some gangs
 * exceed its maximum.
 */
const maxUselessScaleUps = 10;

/** Simulates a workload's autoscaler. At each scan, `outstanding` says which nodes to add. */
export class Autoscaler {
  private scanAt: Millis | null = null;
  /** The topology domain of each node that is starting, oldest first. */
  private readonly starting: string[] = [];
  private started = 0;
  private uselessScaleUps = 0;
  private readonly nodes = new Set<string>();

  constructor(
    private readonly plan: Plan,
    private readonly world: World,
    private readonly cluster: Cluster,
    private readonly stateOf: () => SchedulerState,
    private readonly callbacks: HostCallbacks,
  ) {}

  /**
   * Schedules a scan if the response has effects. The arrival of its own nodes is no sign of
   * progress, so only another effect ends a pause.
   */
  notice({ effects }: Pick<UpdateResponse, "effects">): void {
    if (effects.length === 0) return;
    const isOwnNode = (effect: (typeof effects)[number]) =>
      effect.kind === "acceptedNode" && this.nodes.has(effect.nodeID);
    if (!effects.every(isOwnNode)) this.uselessScaleUps = 0;
    this.scheduleScan(this.world.now + scanDelayMs);
  }

  private scheduleScan(at: Millis): void {
    if (this.scanAt !== null && this.scanAt <= at) return;
    this.scanAt = at;
    this.world.schedule(at, () => {
      // Events cannot be cancelled, and an earlier scan may have replaced this one.
      if (this.scanAt !== at) return;
      this.scanAt = null;
      this.grow();
      this.shrink();
    });
  }

  private grow(): void {
    if (this.uselessScaleUps === maxUselessScaleUps) return;
    const { name, capacity, attributes = {}, most, startUpMs } = this.plan;
    const shapes = [{ name, resources: capacity, attributes }];
    const { nodes } = outstanding(this.stateOf(), shapes, this.callbacks);
    const starting = this.starting.length;
    for (const { count, domain } of nodes) {
      const key = JSON.stringify(domain ?? {});
      const missing = count - this.starting.filter((other) => other === key).length;
      for (let i = 0; i < missing && this.nodes.size + this.starting.length < most; i++) {
        this.starting.push(key);
        this.world.schedule(this.world.now + startUpMs, () =>
          this.add({ ...attributes, ...domain }),
        );
      }
    }
    if (this.starting.length > starting) this.uselessScaleUps += 1;
  }

  private add(attributes: Readonly<Record<string, string>>): void {
    const { name, capacity } = this.plan;
    this.starting.shift();
    this.started += 1;
    const id = `${name}-${this.started}`;
    this.nodes.add(id);
    this.cluster.add({ id, capacity, attributes });
  }

  private shrink(): void {
    // A gang may need the idle nodes as well as those that are starting. Each arrival scans again.
    if (this.starting.length > 0) return;
    const { idleMs } = this.plan;
    for (const id of this.nodes) {
      const since = this.cluster.emptySince(id);
      if (since === null) continue;
      if (since + idleMs > this.world.now) this.scheduleScan(since + idleMs);
      else {
        this.nodes.delete(id);
        this.cluster.remove(id);
      }
    }
  }
}
