export type Level = "block" | "rack";

export interface Features {
  readonly limitEvery?: number;
  readonly guarantees?: boolean;
  readonly topology?: boolean;
  readonly weights?: boolean;
  readonly selectors?: boolean;
  readonly podSpecs?: boolean;
  readonly load?: number;
}

export interface Job {
  readonly id: string;
  readonly queue: string;
  readonly user: string;
  readonly members: number;
  readonly gpus: number;
  readonly cores: number;
  readonly runMs: number;
  readonly limitMs?: number;
  readonly model?: string;
  readonly hasLauncher?: boolean;
  readonly tolerates?: boolean;
  readonly topology?: { readonly required: Level; readonly preferred?: Level };
}

export const gpusPerNode: number;
export const load: number;
export const modes: Record<
  "plain" | "limits" | "reclaim" | "topology" | "weights" | "selectors" | "all" | "realistic",
  Features
>;
export function modelOf(nodeIndex: number): string;
export function taintsOf(nodeIndex: number): object[];
export function workerOf(job: Job): { labels: Record<string, string>; constraints: object };
export function domainsOf(nodeIndex: number): Record<Level, string>;
export function queueFileOf(
  nodeCount: number,
  features: Features,
  names: Record<Level | "gpu", string>,
): string;
export function jobsOf(nodeCount: number, features: Features, seed: number): Generator<Job, never>;
