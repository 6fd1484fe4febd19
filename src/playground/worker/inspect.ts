// Computes what the playground shows at its time cursor: the nodes, the queues, the pending jobs,
// and why the selected job waits. The code runs in the web worker, which has kept the scheduler's
// state after every step of the last simulation, and it returns plain data for the page.

import { must } from "../../core/base/fail.js";
import { ascending } from "../../core/base/order.js";
import type { Request } from "../../core/contract/input.js";
import { flavorNamesOf, flavorOfNode, flavorType } from "../../core/model/partition/flavor.js";
import { findPartition, type Partition } from "../../core/model/partition/partition.js";
import type { Queue } from "../../core/model/queue/queue.js";
import { amountOf } from "../../core/model/resources/resources.js";
import { chargedPartition } from "../../query/charged-partition.js";
import { explain } from "../../query/explain.js";
import { renderChange, renderExplanation } from "../../query/render-explanation.js";
import { renderInstant, renderQuantity } from "../../report/browser/format.js";
import type { PageHead } from "../../report/page/page-data.js";
import { renderMessage } from "../../report/render-message.js";
import { callbacksFor } from "../../sim/run/callbacks.js";
import { downLabel } from "../../sim/workload.js";
import { type NodeRecord, nodeRecords } from "../../watch/records/node.js";
import { ownMax } from "../../watch/records/queue.js";
import { listWaitingJobs } from "../../watch/status/waiting-jobs.js";
import type { Excerpt, Inspection, Message, NodeView } from "../messages.js";
import { applyRemedy } from "./apply-remedy.js";
import { describeStart } from "./describe-start.js";
import type { RecordedRun, Step } from "./record-run.js";

const maxItems = 200;

/** Describes the cluster after a step, and explains the selected job. */
export function inspect(run: RecordedRun, step: number, job: string | undefined): Inspection {
  const { state, calls } = must(run.steps[step], "the cursor is on a step");
  const partition = findPartition(state, undefined);
  if (partition === undefined) throw new Error('The queues need a partition named "default".');
  const { head } = run.page;
  const pending = listWaitingJobs(state, partition.name).map((each) => each.applicationID);
  // Explanations need the same placement constraints that the simulation used.
  const host = callbacksFor(run.workload);
  const explanation = job === undefined ? undefined : explain(state, { applicationID: job }, host);
  // A node that has failed is gone from the state, but stays on the page, marked as down.
  const withFaults = new Set(run.workload.faults?.map(({ nodeID }) => nodeID));
  const nodeIDs = head.nodes.filter((id) => partition.nodes.has(id) || withFaults.has(id));
  const present = nodeIDs.slice(0, maxItems).filter((id) => partition.nodes.has(id));
  const nodes = new Map(nodeRecords(partition, present).map((node) => [node.nodeID, node]));
  const queues = [...chargedPartition(partition).queues.rows()].sort(ascending(({ path }) => path));
  const queueRows = queues.flatMap((queue) => describeQueue(queue, partition, head));
  return {
    nodes: excerpt(nodeIDs, (name) => {
      const node = nodes.get(name);
      // During an announced outage, a node stays registered and only gets a label.
      if (node === undefined || node.attributes?.[downLabel])
        return { name, isDown: true, notes: [], jobs: [] };
      return describeNode(node, partition, run);
    }),
    queues: excerpt(queueRows, (row) => row),
    pending: excerpt(pending, (id) => id),
    messages: listMessages(calls),
    job,
    isBackingOff: job !== undefined && isBackingOff(run, step, partition, job),
    hasTimedOut: job !== undefined && hasTimedOut(run, step, job),
    explanation: explanation && renderExplanation(explanation),
    isSurplus: explanation?.obstacle?.surplus !== undefined,
    isReplacing: explanation !== undefined && !pending.includes(explanation.applicationID),
    forecast: explanation && describeStart(state, host, explanation.applicationID),
    offers: (explanation?.remedies ?? []).map(({ changes }) => {
      const label = changes
        .map((change) => renderChange(change, state.now, explanation?.obstacle))
        .join(" and ");
      const [first] = changes;
      if (changes.length === 1 && first?.kind === "wait") return { label, until: first.until };
      return { label, input: applyRemedy(run, changes, state.now) };
    }),
  };
}

function hasTimedOut(run: RecordedRun, step: number, job: string): boolean {
  let isTimedOut = false;
  for (const [requests, effects] of run.steps.slice(0, step + 1).flatMap(({ calls }) => calls)) {
    if (submits(requests, job)) isTimedOut = false;
    isTimedOut ||= effects.some(
      (effect) =>
        effect.kind === "releasedAllocations" &&
        effect.releases.some((it) => it.applicationID === job && it.terminationType === "TIMEOUT"),
    );
  }
  return isTimedOut;
}

function submits(requests: readonly Request[], job: string): boolean {
  return requests.some((each) => each.kind === "addApplication" && each.applicationID === job);
}

function isBackingOff(run: RecordedRun, step: number, partition: Partition, job: string): boolean {
  const isSubmission = ({ calls }: Step): boolean =>
    calls.some(([requests]) => submits(requests, job));
  const state = partition.applications.get(job)?.state;
  return (
    state !== "Accepted" &&
    state !== "Running" &&
    run.steps.slice(0, step + 1).some(isSubmission) &&
    run.steps.slice(step + 1).some(isSubmission)
  );
}

function excerpt<Row, Item>(rows: readonly Row[], describe: (row: Row) => Item): Excerpt<Item> {
  return { items: rows.slice(0, maxItems).map(describe), total: rows.length };
}

/**
 * Describes a node: notes such as its rack and its reservations, and for each of the first 32 jobs
 * on it the share that the job uses of the workload's main resource, such as GPUs.
 */
function describeNode(node: NodeRecord, partition: Partition, run: RecordedRun): NodeView {
  const type = run.workload.resource;
  const time = (at: number): string => renderInstant(run.page.head.beginsAt, at);
  const {
    allocations = [],
    reservations = [],
    capacity = {},
    attributes = {},
    windows = [],
  } = node;
  // A reservation is listed as "JOB" or "JOB|MEMBER", and only the job is shown.
  const reservedFor = new Set(reservations.map((key) => key.replace(/\|[^|]*$/, "")));
  const byJob = [...Map.groupBy(allocations, ({ applicationId }) => applicationId)];
  return {
    name: node.nodeID,
    notes: [
      ...(partition.topologyLevels ?? []).flatMap((level) => attributes[level] ?? []),
      ...(partition.flavors ? [flavorOfNode(partition, attributes)] : []),
      ...windows.map(
        ({ startAt, endAt }) => `closed from ${time(startAt)}${endAt ? ` to ${time(endAt)}` : ""}`,
      ),
      ...(reservedFor.size > 0 ? [`reserved for ${[...reservedFor].join(", ")}`] : []),
      ...(allocations.some(({ preempted }) => preempted) ? ["preempting"] : []),
    ],
    jobs: byJob.slice(0, 32).map(([id, members]) => {
      const used = members.reduce((sum, { resource = {} }) => sum + amountOf(resource, type), 0);
      const isPlaceholder = members.every(({ placeholder }) => placeholder);
      // A node may lack the resource.
      return { id, share: used / (amountOf(capacity, type) || 1), isPlaceholder };
    }),
  };
}

/**
 * Returns the table row of a queue, and one more for each flavor in which it has a quota. The
 * amounts are those of the main resource.
 */
function describeQueue(queue: Queue, partition: Partition, head: PageHead): string[][] {
  const { resource } = head.summary;
  const quotas = [queue.settings.guaranteed?.max, ownMax(partition, queue)];
  const row = (title: string, type: string, pending?: number): string[] => {
    const amounts = [
      amountOf(queue.allocated, type),
      pending,
      ...quotas.map((quota) => quota?.[type]),
    ];
    return [title, ...amounts.map((n) => (n === undefined ? "–" : renderQuantity(head, n)))];
  };
  const flavorTypes = flavorNamesOf(partition)
    .map((flavor) => flavorType(resource, flavor))
    .filter((type) => quotas.some((quota) => quota?.[type] !== undefined));
  return [
    row(queue.path, resource, amountOf(queue.pending, resource)),
    ...flavorTypes.map((type) => row(`${queue.path} (${type})`, type)),
  ];
}

function listMessages(calls: Step["calls"]): Excerpt<Message> {
  const all = calls.flatMap(([requests, effects]) => [
    ...requests.map((body) => ({ from: "shim" as const, body })),
    ...effects.map((body) => ({ from: "core" as const, body })),
  ]);
  return excerpt(all, ({ from, body }) => ({
    from,
    summary: (from === "shim" ? renderRequest(body) : renderMessage(body)).slice(0, 500),
    json: JSON.stringify(body, null, 2),
  }));
}

function renderRequest(request: Request): string {
  const words = [
    request.kind,
    request.kind === "node" && `${request.nodeID} (${request.action})`,
    "allocationKey" in request && `${request.allocationKey} of`,
    "applicationID" in request && request.applicationID,
    "terminationType" in request && `(${request.terminationType})`,
  ];
  return words.filter(Boolean).join(" ");
}
