import { count, renderPercent } from "../../query/render-amount.js";
import { renderShortDuration } from "../short-duration.js";
import { caveatsOf, findCalibrationWarning, hasUnknownDelays } from "./caveats.js";
import { type Change, findChange, isUnchanged, negligibleMs } from "./change.js";
import type { Comparison } from "./compare-runs.js";
import { type Contender, differenceTo, eligibleOf, meanOf, variesBySeed } from "./contender.js";
import { allJobsIn, criterionOf, jobClassesIn, queueNameIn, queuesIn } from "./job-classes.js";
import { findMainCause, isConfigured } from "./main-cause.js";
import {
  type Criterion,
  domainMeasures,
  jobsDone,
  type Measure,
  queueMeasure,
  runMeasures,
} from "./measures.js";

/** What switching from one setting to another does to delays. */
interface Assessment {
  readonly overall: Change | undefined;
  /** The classes that wait less, by descending size of the change. */
  readonly gains: readonly Change[];
  readonly losses: readonly Change[];
  /** Losses that are not significant, but too large to ignore. */
  readonly risks: readonly Change[];
}

/** The reasons for distrust, if any, and then the findings, one per line. */
export function verdictOf(comparison: Comparison): string {
  return [...caveatsOf(comparison), ...findingsOf(comparison)].join("\n");
}

/** The changes to the cluster, each setting against the baseline, and last a conclusion. */
export function findingsOf(comparison: Comparison): string[] {
  const { contenders } = comparison;
  const eligible = eligibleOf(contenders);
  const [base] = eligible;
  if (base === undefined || contenders.length < 2) return ["There is nothing to compare."];
  const resized = contenders.flatMap(({ settings, nodeChange }) =>
    nodeChange === undefined ? [] : `${settings} ${nodeChange}.`,
  );
  const lines = contenders
    .filter((other) => other !== base)
    .map((other) =>
      eligible.includes(other) ? describeSetting(base, other) : describeUnranked(base, other),
    );
  // Teams care about the step from the first setting, whether or not both settings are ranked.
  const [first = base, ...others] = contenders;
  const losers = others.flatMap((other) => worseOff(first, other));
  const causes = others.flatMap((other) => remainingCause(first, other));
  return [...resized, ...lines, ...causes, ...losers, conclusion(comparison)];
}

/**
 * The setting that beats every other eligible one: it shortens the mean delay of all jobs
 * significantly and by more than a small amount, and no class of jobs loses. A gain in a single
 * class is not enough, because among many classes some look significant by chance.
 */
export function findWinner({ contenders }: Comparison): Contender | undefined {
  const eligible = eligibleOf(contenders);
  if (eligible.length < 2 || findCalibrationWarning(contenders) !== undefined) return undefined;
  return eligible.find((one) => eligible.every((other) => other === one || beats(one, other)));
}

function beats(one: Contender, other: Contender): boolean {
  const { overall, losses, risks } = assess(other, one);
  if (overall === undefined || overall.mayBeChance || overall.isSmall) return false;
  if (domainChanges(other, one).some(({ before, after }) => after > before)) return false;
  return overall.mean < 0 && losses.length + risks.length + finishFewer(other, one).length === 0;
}

function assess(from: Contender, to: Contender): Assessment {
  const overall = findChange(from, to, allJobsIn([from, to]));
  const changes = jobClassesIn([from, to])
    .filter(({ kind }) => kind !== "all")
    .flatMap((jobs) => findChange(from, to, jobs) ?? [])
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

function describeSetting(base: Contender, other: Contender): string {
  const { overall, gains, losses, risks } = assess(base, other);
  const noun = criterionOf([base, other]);
  const subject = noun === "wait" ? "Waits" : "Delays";
  const sentences = [
    `${other.settings} against ${base.settings}: ${describeOverall(overall, noun)}.`,
  ];
  if (gains.length > 0 && losses.length > 0) {
    sentences.push(
      `Trade-off: ${noun}s are shorter for ${listLargest(gains)}, but longer for ${listLargest(losses)}.`,
    );
  } else if (gains.length > 0) sentences.push(`${subject} are shorter for ${listLargest(gains)}.`);
  else if (losses.length > 0) sentences.push(`${subject} are longer for ${listLargest(losses)}.`);
  if (risks.length > 0)
    sentences.push(`${subject} may be longer for ${listLargest(risks)}; run more seeds.`);
  for (const { level, before, after } of domainChanges(base, other)) {
    sentences.push(
      `Gangs span ${after.toFixed(2)} ${level} domains instead of ${before.toFixed(2)}.`,
    );
  }
  return sentences.join(" ");
}

/**
 * Names what still holds the jobs back if a setting leaves most of the wait, or if it adds nodes
 * that quotas or limits keep idle.
 */
function remainingCause(from: Contender, to: Contender): string[] {
  const before = meanOf(from, meanWait) ?? 0;
  const after = meanOf(to, meanWait) ?? 0;
  const main = findMainCause(to.runs);
  if (main === undefined || after < negligibleMs) return [];
  const addsIdleNodes = isConfigured(main.cause) && to.nodeChange?.includes("adds") === true;
  if (!addsIdleNodes && after < 0.75 * before) return [];
  const remedy =
    addsIdleNodes && !to.settings.includes("quotas=")
      ? ` New nodes do not raise them; try ${to.settings}+quotas=scaled.`
      : "";
  return [`Under ${to.settings}, ${main.text}.${remedy}`];
}

const meanWait: Measure = ({ wait }) => wait?.mean ?? null;

/** Names every queue that loses, however many there are. */
function worseOff(from: Contender, to: Contender): string[] {
  const changes = jobClassesIn([from, to])
    .filter(({ kind }) => kind === "queue")
    .flatMap((jobs) => findChange(from, to, jobs) ?? []);
  const longer = changes.filter(({ mean }) => mean >= negligibleMs).sort((a, b) => b.mean - a.mean);
  const certain = [
    ...finishFewer(from, to),
    ...longer.filter(({ isInsignificant }) => !isInsignificant).map(renderChange),
  ];
  const possible = longer.filter(({ isInsignificant, isSmall }) => isInsignificant && !isSmall);
  const lines: string[] = [];
  if (certain.length > 0) lines.push(`Worse off under ${to.settings}: ${join(certain)}.`);
  if (possible.length > 0) {
    const names = join(possible.map(renderChange));
    lines.push(`Possibly worse off under ${to.settings} (not significant): ${names}.`);
  }
  // A queue that exists under only one of the settings cannot be judged.
  const areAllJudged = changes.length > 0 && changes.length === queuesIn([from]).length;
  return lines.length === 0 && areAllJudged && !hasUnknownDelays([from, to])
    ? [`No queue is worse off under ${to.settings}.`]
    : lines;
}

/** Describes the queues that leave more jobs undone, which their delays do not show. */
function finishFewer(from: Contender, to: Contender): string[] {
  const paths = queuesIn([from]);
  if (paths.length < 2) return [];
  return paths.flatMap((path) => {
    const undone = queueMeasure(path, ({ jobs, done }) =>
      done === undefined ? undefined : jobs - done,
    );
    const more = Number(differenceTo(from, to, undone)?.mean.toFixed(1));
    return more > 0 ? `queue ${queueNameIn([from], path)} (${count(more, "job")} fewer done)` : [];
  });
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
    if (difference === null) return [];
    if (Math.abs(difference.mean) < Math.max(before / 20, difference.margin ?? 0)) return [];
    return [{ level, before, after: before + difference.mean }];
  });
}

function describeOverall(change: Change | undefined, noun: Criterion): string {
  if (change === undefined) return noun === "wait" ? "no job starts" : "no job finishes";
  if (isUnchanged(change)) return `the mean ${noun} is the same`;
  const { mean, before, isInsignificant, isSmall } = change;
  if (isInsignificant) return `the change in the mean ${noun} is not significant`;
  const percent = before < 1000 ? "" : ` (${renderPercent(Math.abs(mean) / before)})`;
  const size = `${renderShortDuration(Math.abs(mean))}${percent}`;
  const note = isSmall ? ", a small change" : "";
  return `the mean ${noun} ${mean < 0 ? "falls" : "rises"} by ${size}${note}`;
}

const maxListed = 2;

function listLargest(changes: readonly Change[]): string {
  const items = changes.slice(0, maxListed).map(renderChange);
  if (changes.length > maxListed) items.push(`${changes.length - maxListed} more`);
  return join(items);
}

function renderChange({ name, before, after }: Change): string {
  return `${name} (${[before, after].map(renderShortDuration).join(" to ")})`;
}

function join(items: readonly string[]): string {
  return new Intl.ListFormat("en-GB").format(items);
}

function describeUnranked(base: Contender, other: Contender): string {
  const mean = (measure: Measure, of = other): number => Number(meanOf(of, measure)?.toFixed(1));
  const done = `${count(mean(jobsDone), "job")} instead of ${mean(jobsDone, base)}`;
  const rest = `${mean(runMeasures.rejected)} rejected, ${mean(runMeasures.unfinished)} unfinished`;
  return `${other.settings} is not ranked: it finishes ${done} (${rest}).`;
}

function conclusion(comparison: Comparison): string {
  const { contenders, seeds } = comparison;
  const [first, second] = eligibleOf(contenders);
  if (second === undefined) return `Most jobs finished: ${first?.settings}.`;
  if (findCalibrationWarning(contenders) !== undefined) {
    return "No winner: the baseline does not reproduce the recorded waits.";
  }
  if (seeds.length < 2) return "No winner: one seed gives no confidence interval.";
  if (!contenders.some(variesBySeed)) {
    return "No winner: every seed gives the same run, so there is no confidence interval.";
  }
  const winner = findWinner(comparison);
  return winner === undefined
    ? "No clear winner."
    : `Shortest ${criterionOf(contenders)}s: ${winner.settings}.`;
}
