// `ganger explain` tells why applications wait, and when they will likely start. It has three
// forms:
// - Without arguments, it prints one line for each application that does not run.
// - With the name of an application or a pod, it explains that in full, with remedies.
// - With `--job FILE`, it submits that manifest to a copy of the cluster, and explains the new
//   applications in full.

import type { Millis } from "../../core/base/time.js";
import { schedulerNamesOf } from "../../kubernetes/cache/scheduler-names.js";
import type { ApplicationStatus } from "../../kubernetes/offline/application-status.js";
import { explain } from "../../query/explain.js";
import { count, quote, renderSome } from "../../query/render-amount.js";
import { loadObjects } from "../input/load-cluster.js";
import { expectLoaded } from "../input/load-queues.js";
import { exitCodes, type Io, printError, printResult, warn } from "../io.js";
import type { ExplainArguments } from "./arguments.js";
import { contextOf, delaysBinding, listNamed, type QueryContext, statusesOf } from "./context.js";
import { findStarts } from "./find-start.js";
import { listNewGangs, renderImpliedNote, renderNewGangs } from "./implied-gangs.js";
import {
  type Explained,
  renderExplained,
  renderWithStart,
  type StatusWithStart,
} from "./render-status.js";
import { runQuery } from "./run-query.js";

/** Runs `explain`. */
export function runExplain(query: ExplainArguments, io: Io): number | Promise<number> {
  return runQuery(query, io, answer);
}

function answer(loaded: QueryContext, query: ExplainArguments, io: Io): number {
  const { name, job, json } = query;
  if (job !== undefined) return explainJob(loaded, job, query, io);
  loaded.cluster?.withdrawReported();
  const context = loaded.cluster ? contextOf(loaded.cluster) : loaded;
  const statuses = statusesOf(context);
  if (name === undefined) {
    const estimated = withStarts(context, statuses, query.runTime);
    const summary = overview(context, estimated, query.runTime);
    const newGangs = context.cluster ? listNewGangs(context.cluster) : [];
    const lines = [...renderNewGangs(newGangs), ...summary];
    printResult(
      io,
      json,
      { applications: estimated, ...(newGangs.length > 0 && { newGangs }) },
      lines,
    );
    return exitCodes.ok;
  }
  const matching = listNamed(context, statuses, name);
  if (matching.length === 0) return printError(io, renderNotFound(context, statuses, name));
  return explainAll(context, matching, query, io);
}

function explainJob(
  { cluster }: QueryContext,
  job: string,
  query: ExplainArguments,
  io: Io,
): number {
  if (cluster === null) return printError(io, "--job needs a Kubernetes cluster, not --state");
  const submitted = cluster.submit(expectLoaded(loadObjects(job)).objects);
  if (!submitted.ok) return printError(io, `${job}: ${submitted.message}`);
  warn(io, submitted.warnings);
  const ids = new Set(submitted.applicationIDs);
  // The submission has changed the cluster's state, so the caller's context is outdated.
  const context = contextOf(cluster);
  const matching = statusesOf(context).filter(({ applicationID }) => ids.has(applicationID));
  return explainAll(context, matching, query, io);
}

function explainAll(
  context: QueryContext,
  statuses: readonly ApplicationStatus[],
  { runTime, json }: ExplainArguments,
  io: Io,
): number {
  const { state, host } = context;
  const explained = withStarts(context, statuses, runTime).map((status): Explained => {
    const { applicationID, outcome } = status;
    const found = outcome === "waits" ? explain(state, { applicationID }, host) : undefined;
    // A pod may have waited for a volume or a device, of which a state rebuilt from a recording
    // knows nothing. `explain` then finds nothing in its way (`obstacle` is null), although the
    // recording has a pending reason. That misleading explanation is dropped, and the status gives
    // the recorded reason.
    const isHidden = found?.obstacle === null && context.recorded?.reasons.has(applicationID);
    return { ...status, explanation: isHidden ? null : (found ?? null) };
  });
  const lines = explained.map((one) => {
    const { applicationID, explanation } = one;
    // Without an explanation, the line quotes the pods' pending reason, which has the note.
    const note =
      explanation && renderImpliedNote(context.cluster, applicationID, explanation.obstacle?.kind);
    return renderExplained(one, runTime) + (note ?? "");
  });
  printResult(io, json, { applications: explained }, lines);
  return exitCodes.ok;
}

/**
 * Adds the forecast start times to the statuses. They are null for an application that does not
 * wait, or that waits for something that no forecast covers: in a recording, a volume or a device.
 */
function withStarts(
  context: QueryContext,
  statuses: readonly ApplicationStatus[],
  runTime: Millis | undefined,
): StatusWithStart[] {
  const isForeseeable = (status: ApplicationStatus): boolean =>
    status.outcome === "waits" &&
    !(
      context.recorded &&
      status.pods.some(({ waitsFor }) => waitsFor && delaysBinding(waitsFor.kind))
    );
  const ids = statuses.filter(isForeseeable).map(({ applicationID }) => applicationID);
  const startOf = findStarts(context, ids, runTime);
  return statuses.map((status) => ({ ...status, ...startOf(status.applicationID) }));
}

function overview(
  { cluster }: QueryContext,
  statuses: readonly StatusWithStart[],
  runTime: Millis | undefined,
): readonly string[] {
  const notRunning = statuses.filter(({ outcome }) => outcome !== "runs");
  // A job of which only surplus members wait counts as running.
  const pending = notRunning.filter(({ isSurplus }) => !isSurplus).length;
  const running = count(statuses.length - pending, "application");
  if (cluster?.pods.length === 0) {
    return ["There are no pods. Export them with: kubectl get pods,jobs --all-namespaces -o yaml"];
  }
  if (cluster !== null && statuses.length === 0) {
    const names = schedulerNamesOf(cluster.shim.book.settings).join(" or ");
    return [`No pod names ${names} as its scheduler. Try --scheduler-name.`];
  }
  return [
    ...notRunning.map((one) => renderWithStart(one, runTime)),
    `${running} running, ${pending} pending.`,
  ];
}

function renderNotFound(
  context: QueryContext,
  statuses: readonly ApplicationStatus[],
  name: string,
): string {
  const waiting = statuses.filter(({ outcome }) => outcome !== "runs");
  const ids = waiting.map(({ applicationID }) => applicationID);
  const rest = ids.length === 0 ? "nothing is pending" : `pending: ${renderSome(ids, 5)}`;
  return explainAbsence(context, name) ?? `there is no application or pod ${quote(name)}; ${rest}`;
}

/** Says why a known name has no active application. Undefined if the name is unknown. */
function explainAbsence({ state, cluster }: QueryContext, name: string): string | undefined {
  const records = state.partitions.flatMap(({ finished, rejected }) => [
    ...finished.rows(),
    ...rejected.rows(),
  ]);
  const record = records.find(({ id }) => id === name);
  if (record !== undefined) return `${quote(name)} is ${record.state}: ${record.message}`;
  const pod = cluster?.pods.find((each) => each.name === name || each.uid === name);
  if (pod === undefined) return undefined;
  if (pod.hasEnded) return `pod ${quote(name)} has ended`;
  const scheduler = pod.schedulerName;
  return `pod ${quote(name)} uses the scheduler ${scheduler}; add --scheduler-name ${scheduler}`;
}
