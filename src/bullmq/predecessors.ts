import { createHash } from "node:crypto";
import { existsSync, readlinkSync } from "node:fs";
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { findProcess, readSystemFile, stopOrphans } from "../pool/agent/process-tree.js";
import type { AgentProcess, Heartbeat, Registration } from "../pool/remote/messages.js";
import type { Database } from "./database.js";

/**
 * Identifies this process, so that a later agent can tell if it is dead. Undefined outside Linux.
 */
export function describeProcess(): AgentProcess | undefined {
  const own = findProcess(process.pid);
  const boot = readSystemFile("/proc/sys/kernel/random/boot_id");
  if (own === undefined || boot === "" || !existsSync("/proc/self/ns/pid")) return undefined;
  const id = createHash("sha256")
    .update(`ganger ${readSystemFile("/etc/machine-id")}`)
    .digest("hex");
  const scope = `${readlinkSync("/proc/self/ns/pid")} ${process.getuid?.()}`;
  return { host: `${hostname()} ${id}`, boot, scope, pid: own.pid, started: own.started };
}

/**
 * Reports the end of this machine's earlier agents that were killed or lost in a reboot, once their
 * members are gone. The scheduler would otherwise have to wait for their heartbeat timeout.
 */
export async function retirePredecessors({ machines }: Database, own: Registration): Promise<void> {
  for (const entry of (await machines.getJobs(["waiting"])).filter(Boolean)) {
    const { id = "", data, progress } = entry;
    const { machine, process: other, intervalMs = 0 }: Registration = JSON.parse(data.json);
    if (machine.name !== own.machine.name || !other || other.host !== own.process?.host) continue;
    if (other.boot === own.process.boot) {
      // The other agent is still alive, or this process cannot see whether it and its members are.
      if (other.scope !== own.process.scope || findProcess(other.pid)?.started === other.started)
        continue;
      await stopOrphans(id);
    } else {
      // A clone of a virtual machine also differs only in its boot, but sends heartbeats.
      await sleep(5 * intervalMs, undefined, { ref: false });
    }
    const isSilent = (await machines.getJob(id))?.progress === progress;
    if (isSilent && typeof progress === "number")
      await entry.updateProgress("expired" satisfies Heartbeat);
  }
}
