import type { Job } from "bullmq";
import type { Table } from "../core/base/table.js";
import type { Millis } from "../core/base/time.js";
import type { Node } from "../core/model/node/node.js";
import { findPartition } from "../core/model/partition/partition.js";
import { renderError } from "../host/pool/member-errors.js";
import type { Pool } from "../host/pool/pool.js";
import { Warnings } from "../protocol/warnings.js";
import { quote, renderDuration } from "../query/render-amount.js";
import type { Database } from "./database.js";
import { monotonicNow } from "./lease.js";
import { type Registration, timeoutOf } from "./messages.js";

/** The label with the address of a machine's agent, which thus survives a failover. */
const agentLabel = "ganger/agent";

type Entry = Job<{ json: string }>;

/** The last heartbeat of an agent, and when this scheduler first saw it. */
interface Sighting {
  readonly heartbeat: unknown;
  readonly at: Millis;
}

/**
 * Keeps the pool's machines equal to the agents that are alive. Silence is measured on this
 * process's clock and only by reads that succeed, so neither clock skew, an outage nor a failover
 * can remove a machine before its lease has ended.
 */
export class MachineWatch {
  private sightings = new Map<string, Sighting>();
  private readonly warnings: Warnings;

  constructor(
    private readonly pool: Pick<Pool<never>, "scheduler" | `${"set" | "drain" | "remove"}Machine`>,
    private readonly database: Database,
  ) {
    this.warnings = new Warnings(database.settings.warn);
  }

  /** The address of a machine's agent. */
  agentOf(machine: string): string | undefined {
    return this.nodes?.get(machine)?.attributes[agentLabel];
  }

  /** The machine of each agent in the pool, by address. */
  get machines(): Map<string, string> {
    const machines = new Map<string, string>();
    for (const { id, attributes } of this.nodes?.rows() ?? []) {
      const address = attributes[agentLabel];
      if (address !== undefined) machines.set(address, id);
    }
    return machines;
  }

  /** Reads the heartbeats once, and removes and adds machines. */
  async poll(): Promise<void> {
    const startedAt = monotonicNow();
    const found = await this.database.machines.getJobs(["waiting"], 0, -1, true);
    const entries = new Map(found.flatMap((entry) => (entry?.id ? [[entry.id, entry]] : [])));
    const { machines, sightings } = this;
    const now = monotonicNow();
    const ended = new Set<string>();
    this.sightings = new Map();
    for (const address of new Set([...machines.keys(), ...entries.keys()])) {
      const last = sightings.get(address);
      // A database that has lost the entry says nothing about the agent's members.
      const heartbeat = entries.get(address)?.progress ?? last?.heartbeat;
      const sighting = last && last.heartbeat === heartbeat ? last : { heartbeat, at: now };
      this.sightings.set(address, sighting);
      const isSilent = startedAt - sighting.at > timeoutOf(address);
      if (isSilent || typeof heartbeat === "string") ended.add(address);
    }
    for (const [address, name] of machines)
      if (ended.has(address)) await this.remove(address, name);
    for (const [address, entry] of entries) {
      if (ended.has(address)) await this.retire(address);
      else if (!machines.has(address)) await this.join(address, entry).catch(this.refuse);
    }
  }

  /** One agent that cannot join, as while the pool is closing, must not hold up the others. */
  private readonly refuse = (error: unknown): void =>
    this.warnings.report(`an agent could not join: ${renderError(error)}`);

  private get nodes(): Table<Node> | undefined {
    return findPartition(this.pool.scheduler.state, undefined)?.nodes;
  }

  private async remove(address: string, name: string): Promise<void> {
    const heartbeat = this.sightings.get(address)?.heartbeat;
    // This marks the removal as planned. A pool that is closing refuses it, having drained all.
    if (heartbeat === "closed") await this.pool.drainMachine(name).catch(() => undefined);
    await this.pool.removeMachine(name);
    if (heartbeat === "closed") return;
    const silence = `it sent no heartbeat for ${renderDuration(timeoutOf(address))}`;
    const why = heartbeat === "expired" ? "its agent's lease ended" : silence;
    this.database.settings.warn(`machine ${quote(name)} was removed: ${why}`);
  }

  private async join(address: string, entry: Entry): Promise<void> {
    const { machine, hasJoined }: Registration = JSON.parse(entry.data.json);
    // The user has removed it. Without its entry the agent stops its members, and joins afresh.
    if (hasJoined) return this.retire(address);
    if (this.agentOf(machine.name) !== undefined) {
      const problem = `machine ${quote(machine.name)} has a second agent`;
      return this.warnings.report(`${problem}, which joins once the first has ended`);
    }
    await entry.updateData({ json: JSON.stringify({ machine, hasJoined: true }) });
    await this.pool.setMachine({
      ...machine,
      labels: { ...machine.labels, [agentLabel]: address },
    });
  }

  private async retire(address: string): Promise<void> {
    await this.database.machines.remove(address);
    void this.database.deleteQueue(address);
  }
}
