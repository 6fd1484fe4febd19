import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { Totals } from "./counters.js";
import { featureOdds } from "./features.js";
import { featureNames, generate } from "./generate.js";
import { type Plan, seedSets } from "./plans.js";
import { bisectShortcuts } from "./reference.js";
import { runPlan } from "./run-plan.js";
import type { Scenario } from "./scenario.js";
import { shrink } from "./shrink.js";
import { simulate } from "./simulate.js";
import { renderTimeline } from "./timeline.js";

/** The command line; run.mjs describes it. */
interface Options {
  plan?: Plan;
  bail?: boolean;
  build?: string;
  seed?: string;
  seeds: string;
  case?: string;
  save?: string;
  examples?: string;
  shrink: boolean;
  only?: string[];
  with?: string[];
  without?: string[];
}

/** Returns the exit code: 1 for a broken promise, 2 for a wrong argument. */
export function main(options: Options): number {
  if (options.plan) return runPlan(seedSets, options);
  const unknown = [options.with, options.without]
    .flat()
    .find((f) => f && !featureNames.includes(f));
  if (unknown) return refuse(`Unknown feature "${unknown}". There are: ${featureNames.join(", ")}`);
  if (options.case)
    return runOne(JSON.parse(readFileSync(options.case, "utf8")), { ...options, shrink: false });
  const seeds = parseSeeds(options.seed ?? options.seeds);
  if (seeds.length === 0 || (options.seed && seeds.length > 1))
    return refuse("--seed takes a number, and --seeds numbers or ranges such as 1-500,731");
  if (!options.seed) return runMany(seeds, options);
  return runOne(generate(seeds[0], options.with, options.without).scenario, options);
}

function parseSeeds(text: string): number[] {
  const ranges = text.split(",").map((part) => {
    const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(part) ?? [];
    return Array.from({ length: Number(last) - Number(first) + 1 }, (_, i) => Number(first) + i);
  });
  return ranges.every(({ length }) => length > 0) ? ranges.flat() : [];
}

function refuse(message: string): number {
  console.error(message);
  return 2;
}

function run(scenario: Scenario, only?: string[]) {
  const outcome = simulate(scenario);
  const isWanted = ({ check }) => only?.some((name) => `${check}-`.startsWith(`${name}-`)) ?? true;
  return { ...outcome, violations: outcome.violations.filter(isWanted) };
}

function runOne(original: Scenario, options: Options): number {
  const checks = run(original, options.only).violations.map(({ check }) => check);
  const first = checks.slice(0, 1);
  const fails = (scenario: Scenario) => run(scenario, first).violations.length > 0;
  const bisected = first[0] === "11-reference" ? bisectShortcuts(original, fails) : original;
  const scenario = checks.length > 0 && options.shrink ? shrink(bisected, fails) : bisected;
  const { calls, violations } = run(scenario, first);
  console.log(renderTimeline(scenario, calls, violations[0]));
  if (checks.length !== 1) console.log(`Failed checks: ${checks.join(", ") || "none"}`);
  if (options.save) writeFileSync(options.save, `${JSON.stringify(scenario)}\n`);
  return Math.min(checks.length, 1);
}

function printExample(seed: number, check: string, options: Options): void {
  if (options.save) mkdirSync(options.save, { recursive: true });
  const save = options.save && `${options.save}/${check}-${seed}.json`;
  console.log(`\nseed ${seed}`);
  runOne(generate(seed, options.with, options.without).scenario, {
    ...options,
    only: [check],
    save,
  });
}

function runMany(allSeeds: number[], options: Options): number {
  const totals = new Totals();
  for (const name in featureOdds) totals.add({ [`features ${name}`]: 0 });
  const failures: Record<string, number[]> = {};
  const startUsage = process.cpuUsage();
  for (const seed of allSeeds) {
    const { features, scenario } = generate(seed, options.with, options.without);
    const { violations, counters, calls } = run(scenario, options.only);
    for (const name of features) totals.add({ [`features ${name}`]: 1 });
    totals.add({ ...counters, "events call": calls.length });
    for (const { check } of violations) failures[check] = [...(failures[check] ?? []), seed];
    // A long run shows its failures early, and does not lose them if it is interrupted.
    for (const { check } of violations) console.log(`seed ${seed} fails ${check}`);
    if (seed % 500 === 0) console.log(`seed ${seed} is done`);
  }
  const { compare } = new Intl.Collator("en", { numeric: true });
  for (const kind of ["features", "events", "evictions"]) console.log(`${totals.render(kind)}\n`);
  console.log(`${totals.renderChecks()}\n`);
  for (const check of Object.keys(failures).sort(compare)) {
    const seeds = failures[check];
    console.log(`FAILS ${check} in ${seeds.length} seeds: ${seeds.slice(0, 10).join(" ")}`);
    for (const seed of seeds.slice(0, Number(options.examples ?? 0)))
      printExample(seed, check, options);
  }
  const [count, failed] = [allSeeds.length, new Set(Object.values(failures).flat()).size];
  const { user, system } = process.cpuUsage(startUsage);
  const cost = ((user + system) / 1000 / count).toFixed(1);
  console.log(`${count - failed} of ${count} seeds pass, at ${cost} ms of CPU time each`);
  return Math.min(failed, 1);
}
