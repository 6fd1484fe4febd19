/**
 * Runs a job pool on several machines, through BullMQ on PostgreSQL or Redis:
 * {@link bullmqExecutor} in the scheduler, {@link runAgent} on each machine, and
 * {@link connectPool} wherever jobs are submitted. Needs the packages `bullmq`, and `pg` or
 * `ioredis`. Whoever can write to the database can run work on every machine.
 *
 * @example
 * ```ts
 * import { bullmqExecutor, connectPool, runAgent } from "ganger/bullmq";
 * import { openPool } from "ganger/host";
 *
 * const connection = "redis://localhost";
 * await openPool(bullmqExecutor({ connection }));
 * await runAgent({ connection, machine: { name: "m1", capacity: { vcore: 8 } } });
 * const client = await connectPool({ connection });
 * await client.submit({ each: { vcore: 1 }, data: ["echo", "hello"] });
 * ```
 *
 * @module ganger/bullmq
 */

export type { AgentMember } from "../pool/agent/attempt.js";
export { type ProcessOptions, runProcess } from "../pool/agent/run-process.js";
export type { MachineStatus } from "../pool/machines/machine-registry.js";
export type { WithheldDevice } from "../pool/machines/withheld-devices.js";
export type { JobFilter } from "../pool/remote/messages.js";
export { type Agent, type AgentOptions, runAgent } from "./agent.js";
export { type ClientOptions, connectPool, type PoolClient, type PoolConnection } from "./client.js";
export type { ConnectionOptions } from "./connection-options.js";
export { bullmqExecutor, type ExecutorOptions } from "./executor.js";
