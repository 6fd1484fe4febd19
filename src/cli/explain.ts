import type { Millis } from "../core/base/time.js";
import type { Standing } from "../kubernetes/exports/standing.js";
import { explain } from "../query/explain.js";
import { count, quote } from "../query/render-amount.js";
import { ask } from "./ask.js";
import { type Asked, askedOf, isCalled, standingsOf } from "./asked.js";
import { findStart } from "./find-start.js";
import { complain, exitCodes, type Io, tell } from "./io.js";
import { loadObjects } from "./load-cluster.js";
import type { ExplainArguments } from "./question-arguments.js";
import { type Dated, type Explained, renderDated, renderExplained } from "./render-standing.js";

/** Says why applications wait, or what would become of a new one; returns the exit code. */
export function runExplain(
  { source, ...question }: ExplainArguments,
  io: Io,
): number | Promise<number> {
  return ask(source, io, (asked) => answer(asked, question, io));
}

type Question = Omit<ExplainArguments, "source">;

function answer(asked: Asked, question: Question, io: Io): number {
  const { name, job, json } = question;
  if (job !== undefined) return explainJob(asked, job, question, io);
  const standings = standingsOf(asked);
  if (name === undefined) {
    const dated = standings.map((standing) => date(asked, standing, question.runTime));
    tell(io, json, { applications: dated }, overview(asked, dated, question.runTime));
    return exitCodes.ok;
  }
  const meant = standings.filter((standing) => isCalled(standing, name));
  if (meant.length === 0) return complain(io, notFound(asked, standings, name));
  return explainAll(asked, meant, question, io);
}

function explainJob({ cluster }: Asked, job: string, question: Question, io: Io): number {
  if (cluster === null) return complain(io, "--job needs a Kubernetes cluster, not --state");
  const read = loadObjects(job);
  if (!read.ok) return complain(io, read.message);
  const submitted = cluster.submit(read.objects);
  if (!submitted.ok) return complain(io, `${job}: ${submitted.message}`);
  const ids = new Set(submitted.applicationIDs);
  const asked = askedOf(cluster);
  const meant = standingsOf(asked).filter(({ applicationID }) => ids.has(applicationID));
  return explainAll(asked, meant, question, io);
}

function explainAll(
  asked: Asked,
  standings: readonly Standing[],
  { runTime, json }: Question,
  io: Io,
): number {
  const { state, host } = asked;
  const explained = standings.map((standing): Explained => {
    const { applicationID, outcome } = standing;
    const found = outcome === "waits" ? explain(state, { applicationID }, host) : undefined;
    const startsIn = outcome === "waits" ? findStart(asked, applicationID, runTime) : null;
    return { ...standing, explanation: found ?? null, startsIn };
  });
  const lines = explained.map((one) => renderExplained(one, runTime));
  tell(io, json, { applications: explained }, lines);
  return exitCodes.ok;
}

/** Without a run time nobody is dated, as that takes long where many wait. */
function date(asked: Asked, standing: Standing, runTime: Millis | undefined): Dated {
  const isDated = runTime !== undefined && standing.outcome === "waits";
  const startsIn = isDated ? findStart(asked, standing.applicationID, runTime) : null;
  return { ...standing, startsIn };
}

/** Who waits, and how many run. */
function overview(
  { cluster }: Asked,
  standings: readonly Dated[],
  runTime: Millis | undefined,
): readonly string[] {
  const others = standings.filter(({ outcome }) => outcome !== "runs");
  const running = count(standings.length - others.length, "application");
  if (cluster?.shim.book.pods.size === 0) {
    return ["There are no pods. Export them with: kubectl get pods --all-namespaces -o yaml"];
  }
  if (cluster !== null && standings.length === 0) {
    return [`No pod names ${cluster.schedulerName} as its scheduler. Try --scheduler-name.`];
  }
  return [
    ...others.map((one) => renderDated(one, runTime)),
    `${running} running, ${others.length} pending.`,
  ];
}

function notFound(asked: Asked, standings: readonly Standing[], name: string): string {
  const waiting = standings.filter(({ outcome }) => outcome !== "runs");
  const ids = waiting.slice(0, 5).map(({ applicationID }) => applicationID);
  const rest = ids.length === 0 ? "nothing is pending" : `pending: ${ids.join(", ")}`;
  return findPast(asked, name) ?? `there is no application or pod ${quote(name)}; ${rest}`;
}

/** What has become of something that has ended, or was never ours. */
function findPast({ state, cluster }: Asked, name: string): string | undefined {
  const records = state.partitions.flatMap(({ finished, rejected }) => [
    ...finished.rows(),
    ...rejected.rows(),
  ]);
  const record = records.find(({ id }) => id === name);
  if (record !== undefined) return `${quote(name)} is ${record.state}: ${record.message}`;
  const pods = [...(cluster?.shim.book.pods.values() ?? [])];
  const pod = pods.find(({ facts }) => facts.name === name || facts.uid === name);
  if (pod === undefined) return undefined;
  if (pod.facts.hasEnded) return `pod ${quote(name)} has ended`;
  const others = pod.facts.schedulerName;
  return `pod ${quote(name)} uses the scheduler ${others}; add --scheduler-name ${others}`;
}
