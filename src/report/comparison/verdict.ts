import { count } from "../../query/render-amount.js";
import { renderShortDuration } from "../short-duration.js";
import { type Change, findChange, isUnchanged, negligibleMs } from "./change.js";
import type { Comparison } from "./compare-runs.js";
import { type Contender, differenceTo, eligibleOf, meanOf, variesBySeed } from "./contender.js";
import { allJobs, jobClassesIn } from "./job-classes.js";
import { domainMeasures, jobsDone, type Measure, runMeasures } from "./measures.js";

/** What switching from one setting to another does to waits. */
interface Assessment {
  readonly overall: Change | undefined;
  /** The classes that wait less, by descending size of the change. */
  readonly gains: readonly Change[];
  readonly losses: readonly Change[];
  /** Losses that are not significant, but too large to ignore. */
  readonly risks: readonly Change[];
}

/** One line for each setting against the baseline, and a conclusion. */
export function verdictOf(comparison: Comparison): string {
  const { contenders } = comparison;
  const eligible = eligibleOf(contenders);
  const [base] = eligible;
  if (base === undefined || contenders.length < 2) return "There is nothing to compare.";
  const lines = contenders
    .filter((other) => other !== base)
    .map((other) => (eligible.includes(other) ? describe(base, other) : exclusion(base, other)));
  return [...lines, conclusion(comparison)].join("\n");
}

/**
 * The setting that beats every other eligible one: it shortens the mean wait of all jobs
 * significantly and by more than a small amount, and no class of jobs loses. A gain in a single
 * class is not enough, because among many classes some look significant by chance.
 */
export function findWinner({ contenders }: Comparison): Contender | undefined {
  const eligible = eligibleOf(contenders);
  if (eligible.length < 2) return undefined;
  return eligible.find((one) => eligible.every((other) => other === one || beats(one, other)));
}

function beats(one: Contender, other: Contender): boolean {
  const { overall, losses, risks } = assess(other, one);
  if (overall === undefined || overall.mayBeChance || overall.isSmall) return false;
  if (domainChanges(other, one).some(({ before, after }) => after > before)) return false;
  return overall.mean < 0 && losses.length + risks.length === 0;
}

function assess(from: Contender, to: Contender): Assessment {
  const overall = findChange(from, to, allJobs);
  const changes = jobClassesIn([from, to])
    .flatMap((jobs) => (jobs === allJobs ? [] : (findChange(from, to, jobs) ?? [])))
    .filter(({ mean }) => Math.abs(mean) >= negligibleMs)
    .sort((a, b) => Math.abs(b.mean) - Math.abs(a.mean));
  const isLarge = ({ mean, before }: Change): boolean =>
    mean > Math.max(before / 2, Math.abs(overall?.mean ?? 0));
  return {
    overall,
    gains: changes.filter(({ mean, isInsignificant }) => mean < 0 && !isInsignificant),
    losses: changes.filter(({ mean, isInsignificant }) => mean > 0 && !isInsignificant),
    risks: changes.filter((change) => change.isInsignificant && isLarge(change)),
  };
}

function describe(base: Contender, other: Contender): string {
  const { overall, gains, losses, risks } = assess(base, other);
  const sentences = [`${other.settings} against ${base.settings}: ${describeOverall(overall)}.`];
  if (gains.length > 0 && losses.length > 0) {
    sentences.push(
      `Trade-off: waits are shorter for ${list(gains)}, but longer for ${list(losses)}.`,
    );
  } else if (gains.length > 0) sentences.push(`Waits are shorter for ${list(gains)}.`);
  else if (losses.length > 0) sentences.push(`Waits are longer for ${list(losses)}.`);
  if (risks.length > 0) sentences.push(`Waits may be longer for ${list(risks)}; run more seeds.`);
  for (const { level, before, after } of domainChanges(base, other)) {
    sentences.push(
      `Gangs span ${after.toFixed(2)} ${level} domains instead of ${before.toFixed(2)}.`,
    );
  }
  return sentences.join(" ");
}

interface DomainChange {
  readonly level: string;
  readonly before: number;
  readonly after: number;
}

/** The topology levels at which the domains per gang change significantly and by 5 % or more. */
function domainChanges(from: Contender, to: Contender): DomainChange[] {
  return domainMeasures(from.runs).flatMap(({ level, measure }) => {
    const difference = differenceTo(from, to, measure);
    const before = meanOf(from, measure) ?? 0;
    if (
      difference === null ||
      Math.abs(difference.mean) < Math.max(before / 20, difference.margin ?? 0)
    )
      return [];
    return [{ level, before, after: before + difference.mean }];
  });
}

function describeOverall(change: Change | undefined): string {
  if (change === undefined) return "no job starts";
  if (isUnchanged(change)) return "the mean wait is the same";
  const { mean, before, isInsignificant, isSmall } = change;
  if (isInsignificant) return "the change in the mean wait is not significant";
  const percent = before < 1000 ? "" : ` (${Math.round((100 * Math.abs(mean)) / before)} %)`;
  const size = `${renderShortDuration(Math.abs(mean))}${percent}`;
  const note = isSmall ? ", a small change" : "";
  return `the mean wait ${mean < 0 ? "falls" : "rises"} by ${size}${note}`;
}

const maxListed = 2;

function list(changes: readonly Change[]): string {
  const items = changes
    .slice(0, maxListed)
    .map(
      ({ name, before, after }) =>
        `${name} (${[before, after].map(renderShortDuration).join(" to ")})`,
    );
  if (changes.length > maxListed) items.push(`${changes.length - maxListed} more`);
  return new Intl.ListFormat("en-GB").format(items);
}

function exclusion(base: Contender, other: Contender): string {
  const mean = (measure: Measure, of = other): number => Number(meanOf(of, measure)?.toFixed(1));
  const done = `${count(mean(jobsDone), "job")} instead of ${mean(jobsDone, base)}`;
  const rest = `${mean(runMeasures.rejected)} rejected, ${mean(runMeasures.unfinished)} unfinished`;
  return `${other.settings} is not ranked: it finishes ${done} (${rest}).`;
}

function conclusion(comparison: Comparison): string {
  const { contenders, seeds } = comparison;
  const [first, second] = eligibleOf(contenders);
  if (second === undefined) return `Most jobs finished: ${first?.settings}.`;
  if (seeds.length < 2) return "No winner: one seed gives no confidence interval.";
  if (!contenders.some(variesBySeed)) {
    return "No winner: every seed gives the same run, so there is no confidence interval.";
  }
  const winner = findWinner(comparison);
  return winner === undefined ? "No clear winner." : `Shortest waits: ${winner.settings}.`;
}
