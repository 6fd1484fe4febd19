import { Totals } from "./counters.js";
import { generate } from "./generate.js";
import type { Plan, SeedSet } from "./plans.js";
import { simulate } from "./simulate.js";

interface PlanOptions {
  plan?: Plan;
  bail?: boolean;
  build?: string;
}

/** Prints a line for each set and a command for each failure. Returns the exit code. */
export function runPlan(sets: SeedSet[], options: PlanOptions, print = console.log): number {
  const totalTime = startTimer();
  const totals = new Totals();
  let hasFailed = false;
  for (const set of sets) {
    const time = startTimer();
    const passes = runSet(set, options, totals, print);
    print(`${passes ? "pass" : "FAIL"} ${time()}  ${renderSet(set, options.plan)}`);
    hasFailed ||= !passes;
    if (hasFailed && options.bail) break;
  }
  print(totals.renderChecks());
  print(`${hasFailed ? "FAIL" : "pass"} ${totalTime()}  --plan ${options.plan}`);
  return Number(hasFailed);
}

function runSet(
  set: SeedSet,
  { plan, build }: PlanOptions,
  totals: Totals,
  print: typeof console.log,
): boolean {
  let passes = true;
  const fail = (problem: string, selection: string) => {
    passes = false;
    print(`${problem}: npm run test:simulation -- ${selection}${build ? ` --build ${build}` : ""}`);
  };
  const features = set.features.split(",").filter(Boolean);
  let unreached = set.reaches.split(" ");
  for (let seed = set.seeds.first; seed <= set.seeds[plan]; seed++) {
    const { violations, counters } = simulate(generate(seed, features).scenario);
    totals.add(counters);
    const checks = violations.map(({ check }) => check).join(", ");
    if (checks) fail(`FAILS ${checks}`, `--seed ${seed}${renderFeatures(set)}`);
    // An endless loop would cost each further seed its whole timeout.
    if (checks.includes("0-throws")) return false;
    unreached = unreached.filter(
      (name) => !counters[`checked ${name}`] && !counters[`evictions ${name}`],
    );
  }
  if (unreached.length > 0) fail(`NEVER APPLIED ${unreached.join(", ")}`, renderSet(set, plan));
  return passes;
}

const renderFeatures = ({ features }: SeedSet) => features && ` --with ${features}`;

const renderSet = (set: SeedSet, plan: Plan) =>
  `--seeds ${set.seeds.first}-${set.seeds[plan]}${renderFeatures(set)}`;

/** Returns a function that renders the time since this call. */
function startTimer(): () => string {
  const [startAt, startUsage] = [performance.now(), process.cpuUsage()];
  const render = (ms: number) => `${(ms / 1000).toFixed(1).padStart(6)} s`;
  return () => {
    const { user, system } = process.cpuUsage(startUsage);
    return `${render(performance.now() - startAt)}, CPU ${render((user + system) / 1000)}`;
  };
}
