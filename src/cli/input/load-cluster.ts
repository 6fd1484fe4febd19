// Builds an "offline cluster": a copy of a Kubernetes cluster in memory, with the real scheduler
// running on it. `ganger explain`, `what-if`, `entitlement` and `test` ask it their questions, so
// that they never change the real cluster.
//
// Reading (`readCluster`) and building (`buildCluster`) are separate so that `ganger test` can read
// the files once, and build a fresh cluster for each test. For a live cluster,
// query/live-cluster.ts does the reading.

import { existsSync, statSync } from "node:fs";
import { OfflineCluster, type OfflineOptions } from "../../kubernetes/offline/offline-cluster.js";
import {
  type KubernetesObject,
  type ObjectsRead,
  readObjects,
} from "../../kubernetes/offline/read-objects.js";
import { streamObjects } from "../../kubernetes/offline/stream-objects.js";
import { plural } from "../../sim/row-account.js";
import { listNames, show } from "../../sim/scenario/messages.js";
import type { ClusterFiles } from "../query/arguments.js";
import { sizeLimits, tooLarge } from "./file-text.js";
import { reasonOf } from "./files.js";
import { expectLoaded, type LoadError, loadQueues, type QueuesLoaded } from "./load-queues.js";
import { streamText } from "./read-text.js";
import type { SchedulerNames } from "./scheduler-names.js";

/** The input of `buildCluster`, from exported files or a live cluster. */
export type ClusterRead = (QueuesLoaded & ClusterObjects) | LoadError;

interface ClusterObjects {
  readonly ok: true;
  /** The nodes, the pods, and any other objects that were read. */
  readonly objects: readonly KubernetesObject[];
  readonly warnings: readonly string[];
}

/** The result of `buildCluster`. */
export interface LoadedCluster {
  readonly cluster: OfflineCluster;
  readonly warnings: readonly string[];
}

/** Builds an offline cluster from what was read. Throws a `CommandError` if that is an error. */
export function buildCluster(
  read: ClusterRead,
  options: SchedulerNames & OfflineOptions,
): LoadedCluster {
  const { config, objects, localQueues, source, warnings } = expectLoaded(read);
  const cluster = new OfflineCluster(config, objects, options.schedulerName, {
    ...options,
    localQueues,
  });
  const unmatched = source ? warnOfDynamicQueues(cluster) : [];
  return { cluster, warnings: [...warnings, ...cluster.warnings, ...unmatched] };
}

/**
 * For queues imported from another scheduler: warns of the jobs that match none of them. The
 * scheduler creates a queue without a quota for such jobs.
 */
function warnOfDynamicQueues({ shim }: OfflineCluster): string[] {
  const paths = shim.state.partitions
    .flatMap(({ queues }) => [...queues.rows()])
    .flatMap(({ path, settings: it }) => (it.kind !== "leaf" || it.managed || it.max ? [] : path));
  if (paths.length === 0) return [];
  return [`the jobs in ${listNames(paths)} run without a quota: no imported queue matches`];
}

/** Reads and checks the exports of a cluster's nodes and pods, and its queue configuration. */
export function readCluster({ nodes, pods, queues }: ClusterFiles): ClusterRead {
  const nodeExport = loadExport(nodes, "get nodes");
  if (!nodeExport.ok) return nodeExport;
  if (!nodeExport.objects.some(({ kind }) => kind === "Node")) {
    return { ok: false, message: `${nodes}: there is no Node in it` };
  }
  const podExport = pods === null ? noObjects : loadExport(pods, "get pods --all-namespaces");
  if (!podExport.ok) return podExport;
  // A failed `kubectl ... > pods.yaml` leaves an empty file, which must not pass for an idle
  // cluster.
  if (pods !== null && isEmptyFile(pods)) {
    const remedy = 'repeat it, or write "{ kind: List, items: [] }" for an idle cluster';
    return { ok: false, message: `${pods} is empty, as after a failed export; ${remedy}` };
  }
  const loaded = loadQueues(queues);
  if (!loaded.ok) {
    return withAdvice(loaded, queues, "get configmap yunikorn-configs --namespace NAME");
  }
  const objects = [...nodeExport.objects, ...podExport.objects];
  const warnings = [...warnOfMissingNodes(objects, nodes), ...(loaded.fileWarnings ?? [])];
  for (const warning of loaded.source?.warnings() ?? []) warnings.push(`${queues}: ${warning}`);
  return { ...loaded, objects, warnings };
}

const noObjects: ObjectsRead = { ok: true, objects: [] };

function isEmptyFile(file: string): boolean {
  const stats = statSync(file, { throwIfNoEntry: false });
  return stats?.isFile() === true && stats.size === 0;
}

/**
 * Warns if unfinished pods are bound to nodes that the export of the nodes lacks, because their
 * queues' usage is then understated.
 */
function warnOfMissingNodes(objects: readonly KubernetesObject[], file: string): string[] {
  const nodes = objects.filter(({ kind }) => kind === "Node");
  const known = new Set(nodes.map(({ metadata }) => metadata?.name));
  const missing = objects.flatMap(({ kind, spec, status }) => {
    const isLive = kind === "Pod" && status?.phase !== "Succeeded" && status?.phase !== "Failed";
    return isLive && spec?.nodeName && !known.has(spec.nodeName) ? spec.nodeName : [];
  });
  if (missing.length === 0) return [];
  const names = [...new Set(missing)];
  const listed = names.slice(0, 10).map(show).join(", ") + (names.length > 10 ? ", ..." : "");
  const lacking = `${plural(names.length, "node")} with ${plural(missing.length, "pod")}`;
  return [`${file} lacks ${lacking} (${listed}), so queue usage is understated; export all nodes`];
}

/**
 * JSON with more characters than this is parsed as a stream, to save memory. Shorter text goes to
 * the general parser, because text that starts with a brace may also be YAML.
 */
const streamAbove = 8 * 2 ** 20;

/** Reads the Kubernetes objects in a manifest or an export, which is YAML or JSON. */
export function loadObjects(file: string): ObjectsRead {
  try {
    const read = parseObjects(streamText(file));
    return read.ok ? read : { ok: false, message: `${file}: ${read.message}` };
  } catch (error) {
    return { ok: false, message: `cannot read ${file}: ${reasonOf(error)}` };
  }
}

/** Parses the chunks of a file. Only JSON can be streamed, so YAML has a size limit. */
function parseObjects(chunks: Generator<string, void>): ObjectsRead {
  let text = "";
  let isJson: boolean | undefined;
  function* fromStart(): Generator<string> {
    yield text;
    yield* chunks;
  }
  for (const chunk of chunks) {
    isJson ??= /^\s*\{\s*"/.test(chunk);
    text += chunk;
    if (isJson && text.length > streamAbove) return streamObjects(fromStart());
    if (text.length > sizeLimits.document) {
      return {
        ok: false,
        message: `${tooLarge(sizeLimits.document)} for YAML; export with -o json`,
      };
    }
  }
  return readObjects(text);
}

function loadExport(file: string, command: string): ObjectsRead {
  const loaded = loadObjects(file);
  return loaded.ok ? loaded : withAdvice(loaded, file, command);
}

function withAdvice<FileError extends LoadError>(
  error: FileError,
  file: string,
  command: string,
): FileError {
  // An error without `message` is a list of issues in the file's content, and so needs no advice.
  if (!("message" in error) || existsSync(file)) return error;
  const advice = `make it by: kubectl ${command} -o yaml > ${file}`;
  return { ...error, message: `${error.message}; ${advice}` };
}
