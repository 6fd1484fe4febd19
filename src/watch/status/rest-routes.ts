// This file answers the read-only paths of Apache YuniKorn's REST API, below `/ws/v1/`.
//
// Nearly all paths begin with `partition/NAME/`. For example, `partition/default/node/n1` matches
// the route `node/*`, with the name `n1`.

import { compare } from "../../core/base/order.js";
import { findPartition, type Partition } from "../../core/model/partition/partition.js";
import { isBelow } from "../../core/model/queue/tree.js";
import { applicationRecords, listEndedApplications } from "../records/application.js";
import { nodeRecords } from "../records/node.js";
import { listNodeUsage } from "../records/node-usage.js";
import { listPartitions } from "../records/partition.js";
import { type QueueRecord, queueTree } from "../records/queue.js";
import { listGroups, listUsers } from "../records/usage.js";
import { Filter } from "./filter.js";
import { type Page, pageOf, RequestError } from "./paging.js";
import {
  describeWaiting,
  listAllWaiting,
  type StatusSource,
  selectPreemptions,
} from "./status-source.js";

/** One record, or a page of a list. */
export type RestAnswer = { readonly record: unknown } | { readonly page: Page<unknown> };

interface RouteContext {
  readonly source: StatusSource;
  readonly partition: Partition;
  readonly query: URLSearchParams;
  /** The path segment in place of `*`. Routes without a `*` ignore it. */
  readonly name: string;
}

type Route = (context: RouteContext) => RestAnswer;

const recordsPerPage = 100;
/** Explaining is costly, so a page of waiting jobs is shorter than others. */
const jobsPerPage = 20;

function paged(list: (context: RouteContext) => readonly unknown[]): Route {
  return (context) => ({ page: pageOf(list(context), context.query, recordsPerPage) });
}

/**
 * Makes a route that sorts and pages ids, and computes records only for the ids of that page. It
 * serves the lists whose records are costly.
 */
function pagedByID(
  listIDs: (context: RouteContext) => Iterable<string>,
  recordsOf: (context: RouteContext, ids: readonly string[]) => readonly unknown[],
): Route {
  return (context) => {
    const page = pageOf([...listIDs(context)].sort(compare), context.query, recordsPerPage);
    return { page: { ...page, items: recordsOf(context, page.items) } };
  };
}

function single(kind: string, find: (context: RouteContext) => unknown): Route {
  return (context) => ({ record: getOr404(kind, context.name, find(context)) });
}

function getOr404<Value>(kind: string, name: string, value: Value | undefined): Value {
  if (value === undefined) throw new RequestError(404, `There is no ${kind} "${name}".`);
  return value;
}

const applications = ({ source, partition }: RouteContext, ids: readonly string[]) =>
  applicationRecords(source.state, partition, ids, source);

const nodes = ({ partition }: RouteContext, ids: readonly string[]) => nodeRecords(partition, ids);

/** Makes a route that lists the ended applications in these states, or all if none is given. */
function endedApplications(...states: readonly string[]): Route {
  return paged(({ source: { state, history }, partition }) =>
    listEndedApplications(state, partition.name, history).filter(
      ({ applicationState }) => states.length === 0 || states.includes(applicationState),
    ),
  );
}

/** A page of the waiting jobs that the parameters `queue` and `job` select, with explanations. */
function waitingJobs({ source, partition, query }: RouteContext): RestAnswer {
  const filter = new Filter(query, partition.nodes.keys(), source);
  const selected = listAllWaiting(source, partition.name).filter((job) => filter.hasJob(job));
  const page = pageOf(selected, query, jobsPerPage);
  return { page: { ...page, items: describeWaiting(source, partition.name, page.items) } };
}

function findQueue(queue: QueueRecord | undefined, path: string): QueueRecord | undefined {
  if (queue === undefined || queue.queuename === path) return queue;
  const child = queue.children?.find(({ queuename }) => isBelow(path, queuename));
  return findQueue(child, path);
}

function idsInQueue({ partition, name }: RouteContext): readonly string[] {
  const { path } = getOr404("queue", name, partition.queues.get(name.toLowerCase()));
  return [...partition.applications.rows()].flatMap(({ id, submission }) =>
    submission.queue === path ? id : [],
  );
}

/**
 * The paths below `/ws/v1/partition/NAME/`, where `*` stands for one segment. `waiting` and
 * `preemptions` are ganger's own, and do not exist in YuniKorn.
 */
const routes: ReadonlyMap<string, Route> = new Map(
  Object.entries({
    queues: ({ source, partition }) => ({ record: queueTree(source.state, partition.name) }),
    "queue/*": single("queue", ({ source, partition, name }) =>
      findQueue(queueTree(source.state, partition.name), name.toLowerCase()),
    ),
    "queue/*/applications": pagedByID(idsInQueue, applications),
    "applications/active": pagedByID(
      ({ partition }) => partition.applications.keys(),
      applications,
    ),
    "applications/completed": endedApplications("Completed", "Failed", "Killed"),
    "applications/rejected": endedApplications("Rejected"),
    "applications/ended": endedApplications(),
    "application/*": single("application", (context) => applications(context, [context.name])[0]),
    nodes: pagedByID(({ partition }) => partition.nodes.keys(), nodes),
    "node/*": single("node", (context) => nodes(context, [context.name])[0]),
    "node-utilizations": paged(({ source, partition }) =>
      listNodeUsage(source.state, partition.name),
    ),
    "usage/users": paged(({ source, partition }) => listUsers(source.state, partition.name)),
    "usage/groups": paged(({ source, partition }) => listGroups(source.state, partition.name)),
    waiting: waitingJobs,
    preemptions: paged(({ source, partition, query }) =>
      selectPreemptions(source, partition.name, new Filter(query, partition.nodes.keys(), source)),
    ),
  } satisfies Record<string, Route>),
);

/** Returns the partition with this name, or throws a `RequestError` with the status 404. */
export function partitionNamed({ state }: StatusSource, name: string): Partition {
  return getOr404("partition", name, findPartition(state, name));
}

/**
 * Answers a request below `/ws/v1/`. Throws a `RequestError` for an unknown path or name, or an
 * invalid parameter.
 *
 * @param path  its decoded segments after that prefix
 */
export function answerRest(
  source: StatusSource,
  path: readonly string[],
  query: URLSearchParams,
): RestAnswer {
  const [first, partitionName = "", kind = "", name = "", ...rest] = path;
  if (first === "partitions" && path.length === 1) return { record: listPartitions(source.state) };
  const literal = path.slice(2).join("/");
  const pattern = [kind, "*", ...rest].join("/");
  const route = first === "partition" && (routes.get(literal) ?? routes.get(pattern));
  if (!route) {
    const below = [...routes.keys()].join(", ");
    const known = `/ws/v1/partitions, and below /ws/v1/partition/default: ${below}`;
    throw new RequestError(404, `There is no such path. There are ${known}.`);
  }
  return route({ source, partition: partitionNamed(source, partitionName), query, name });
}
