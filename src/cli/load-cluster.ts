import { existsSync } from "node:fs";
import { OfflineCluster } from "../kubernetes/exports/offline-cluster.js";
import {
  type KubernetesObject,
  type ObjectsRead,
  readObjects,
} from "../kubernetes/exports/read-objects.js";
import type { SchedulerConfig } from "../protocol/config/index.js";
import { readText } from "./files.js";
import { loadQueues, type QueuesRefused } from "./load-queues.js";
import type { ClusterFiles } from "./question-arguments.js";

/** What a cluster can be made of, or what is wrong with its files. */
export type ClusterRead =
  | {
      readonly ok: true;
      readonly config: SchedulerConfig;
      readonly objects: readonly KubernetesObject[];
    }
  | QueuesRefused;

/** A cluster that can be asked, or what is wrong with its files. */
export type ClusterLoaded = { readonly ok: true; readonly cluster: OfflineCluster } | QueuesRefused;

/** Makes a cluster of what `kubectl` has written, and of a file of queues. */
export function loadCluster(files: ClusterFiles): ClusterLoaded {
  const read = readCluster(files);
  if (!read.ok) return read;
  const cluster = new OfflineCluster(read.config, read.objects, files.schedulerName);
  return { ok: true, cluster };
}

/** Reads the files of a cluster. */
export function readCluster({ nodes, pods, queues }: ClusterFiles): ClusterRead {
  const machines = loadExport(nodes, "get nodes");
  if (!machines.ok) return machines;
  if (!machines.objects.some(({ kind }) => kind === "Node")) {
    return { ok: false, message: `${nodes}: there is no Node in it` };
  }
  const others = pods === null ? none : loadExport(pods, "get pods --all-namespaces");
  if (!others.ok) return others;
  const loaded = loadQueues(queues);
  if (!loaded.ok) {
    return withAdvice(loaded, queues, "get configmap yunikorn-configs --namespace NAME");
  }
  return { ok: true, config: loaded.config, objects: [...machines.objects, ...others.objects] };
}

const none: ObjectsRead = { ok: true, objects: [] };

/** The objects of a manifest or an export, or what is wrong with it, in one line. */
export function loadObjects(file: string): ObjectsRead {
  const read = readText(file);
  if (!read.ok) return read;
  const objects = readObjects(read.text);
  return objects.ok ? objects : { ok: false, message: `${file}: ${objects.message}` };
}

function loadExport(file: string, command: string): ObjectsRead {
  const loaded = loadObjects(file);
  return loaded.ok ? loaded : withAdvice(loaded, file, command);
}

/** Whoever has no such file yet learns how to make it. */
function withAdvice<Refused extends QueuesRefused>(
  refused: Refused,
  file: string,
  command: string,
): Refused {
  if (!("message" in refused) || existsSync(file)) return refused;
  const advice = `make it by: kubectl ${command} -o yaml > ${file}`;
  return { ...refused, message: `${refused.message}; ${advice}` };
}
