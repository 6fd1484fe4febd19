import { optional } from "../../core/base/optional.js";
import { DomainCounter } from "../../report/metrics/domain-counter.js";
import { type RunResult, resultOf } from "../../report/result.js";
import { Sampler } from "../../report/sampler.js";
import { levelsIn } from "../../report/topology.js";
import type { RunRecord } from "../../sim/run/run-record.js";
import { simulate } from "../../sim/run/simulate.js";
import { perturb } from "../../sim/vary-jobs.js";
import { capacityOf } from "../../sim/workload.js";
import { type LoadedRun, loadRun, type RunOrder } from "../load-run.js";
import { renderJobRows } from "./job-rows.js";

/** One run of a comparison, and whether its jobs are wanted one by one. */
export interface ComparedRun extends RunOrder {
  readonly seed: number;
  readonly wantsJobs: boolean;
  /** Whether compared runs use the workload as it is, without perturbing it. */
  readonly exact: boolean;
  /** Topology levels that any of the compared settings name. */
  readonly levels?: readonly string[];
}

/** What came of it. */
export interface PlayedRun {
  readonly result: RunResult;
  /** Lines of CSV; empty where they are not wanted. */
  readonly jobs: string;
}

/** Makes a run. Its files have been read before and are good, unless somebody changes them. */
export function playRun(order: ComparedRun): PlayedRun {
  const loaded = loadRun(order);
  if (!loaded.ok) {
    throw new Error("message" in loaded ? loaded.message : `${loaded.file} has errors now`);
  }
  const { text } = order.settings;
  const { run, result } = judge(order, loaded);
  return { result, jobs: order.wantsJobs ? renderJobRows(text, run) : "" };
}

/** Simulates one run of a comparison and measures it. */
export function judge(
  {
    settings: { text, topology },
    exact,
    levels = [],
  }: Pick<ComparedRun, "settings" | "exact" | "levels">,
  { workload, settings, given }: LoadedRun,
): { readonly run: RunRecord; readonly result: RunResult } {
  const sampler = new Sampler(workload);
  const requests = given.jobs.flatMap((job) => [job, ...job.groups].map((each) => each.topology));
  const domains = new DomainCounter(workload.config, [
    ...levels,
    ...levelsIn([topology, ...requests]),
  ]);
  const run = simulate(exact ? workload : perturb(workload, settings.seed), settings, {
    onProgress: (progress) => sampler.onProgress(progress),
    onCall: (_, sent) => domains.topology.observe(sent),
    onStay: (stay) => domains.add(stay),
  });
  // Size classes follow from the original cluster, so that they are equal under all settings.
  const original = { workload: given.name, nodes: given.nodes.length, capacity: capacityOf(given) };
  const result = resultOf(text, { ...run, ...original }, sampler.samples);
  const metrics = { ...result.metrics, ...optional("domains", domains.result()) };
  return { run, result: { ...result, metrics, perturbed: !exact } };
}
