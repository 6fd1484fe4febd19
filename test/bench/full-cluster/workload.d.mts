export type Level = "block" | "rack";

export interface Features {
  readonly limitEvery?: number;
  readonly guarantees?: boolean;
  readonly topology?: boolean;
  readonly weights?: boolean;
  readonly selectors?: boolean;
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
  readonly topology?: { readonly required: Level; readonly preferred?: Level };
}

export const gpusPerNode: number;
export const load: number;
export const modes: Record<
  "plain" | "limits" | "reclaim" | "topology" | "weights" | "selectors" | "all",
  Features
>;
export function modelOf(nodeIndex: number): string;
export function domainsOf(nodeIndex: number): Record<Level, string>;
export function queueFileOf(
  nodeCount: number,
  features: Features,
  names: Record<Level | "gpu", string>,
): string;
export function jobsOf(nodeCount: number, features: Features, seed: number): Generator<Job, never>;
