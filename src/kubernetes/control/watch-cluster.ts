import { configureRequest } from "../../protocol/config/index.js";
import type { Change } from "../mapping/apply-change.js";
import type { PersistentVolumeObject } from "../mapping/free-claim.js";
import type { ObjectMeta } from "../mapping/object-meta.js";
import type { PodObject } from "../mapping/pod-object.js";
import { PodReader } from "../mapping/pod-reader.js";
import { type NamespaceObject, readNamespace } from "../mapping/read-namespace.js";
import { type NodeObject, readNode } from "../mapping/read-node.js";
import type { PodFacts } from "../mapping/read-pod.js";
import { type PodGroupObject, readPodGroup } from "../mapping/read-pod-group.js";
import { type PriorityClassObject, readPriorityClass } from "../mapping/read-priority-class.js";
import { type Api, ApiError } from "./api.js";
import { podGroupsApi, resourcePaths } from "./resource-paths.js";
import { retry } from "./retry.js";
import { type WatchEvent, watchResource } from "./watch-resource.js";

/** The ConfigMaps that may hold the queues, the most important last. */
export interface QueueMaps {
  readonly namespace: string;
  readonly names: readonly string[];
}

/** How a cluster is watched. */
export interface ClusterWatchOptions {
  readonly queues: QueueMaps;
  /** Takes each change, in order. */
  readonly tell: (change: Change) => void;
  /** All that there was at the start has been told. */
  readonly onReady: () => void;
  /** Hears what went wrong before it is tried again. */
  readonly onFault: (fault: ApiError) => void;
  /** Ends the watch. */
  readonly signal: AbortSignal;
}

/** Objects of one kind, and what the shim hears of them. */
interface Source<Item> {
  readonly path: string;
  readonly keyOf: (item: Item) => string;
  readonly put: (item: Item) => readonly Change[];
  readonly gone: (key: string) => readonly Change[];
}

interface ConfigMapObject {
  readonly metadata?: ObjectMeta;
  readonly data?: Readonly<Record<string, string>>;
}

function podsBy(reader: PodReader): Source<PodObject> {
  return {
    path: resourcePaths.Pod,
    keyOf: ({ metadata }) => metadata?.uid ?? "",
    put: (pod) => tellPods([reader.read(pod)]),
    gone: (uid) => {
      reader.forget(uid);
      return [{ kind: "podGone", uid }];
    },
  };
}

/** Volumes matter to the pods that have a claim to them. */
function volumesFor(reader: PodReader): Source<PersistentVolumeObject> {
  return {
    path: resourcePaths.PersistentVolume,
    keyOf: nameOf,
    put: (volume) => tellPods(reader.learnVolume(volume)),
    gone: (name) => tellPods(reader.forgetVolume(name)),
  };
}

const nodes: Source<NodeObject> = {
  path: resourcePaths.Node,
  keyOf: nameOf,
  put: (node) => [{ kind: "node", node: readNode(node) }],
  gone: (name) => [{ kind: "nodeGone", name }],
};

const namespaces: Source<NamespaceObject> = {
  path: resourcePaths.Namespace,
  keyOf: nameOf,
  put: (namespace) => [{ kind: "namespace", namespace: readNamespace(namespace) }],
  gone: () => [],
};

const priorityClasses: Source<PriorityClassObject> = {
  path: resourcePaths.PriorityClass,
  keyOf: nameOf,
  put: (item) => [{ kind: "priorityClass", priorityClass: readPriorityClass(item) }],
  gone: (name) => [{ kind: "priorityClass", priorityClass: { name, isSpared: false } }],
};

const podGroups: Source<PodGroupObject> = {
  path: resourcePaths.PodGroup,
  keyOf: ({ metadata }) => `${metadata?.namespace}/${metadata?.name}`,
  put: (group) => [{ kind: "podGroup", podGroup: readPodGroup(group) }],
  gone: (key) => [{ kind: "podGroupGone", key }],
};

/**
 * One source for each map, as the rights of a scheduler need not reach further. The last one that
 * has a file of queues counts.
 */
function queuesIn({ namespace, names }: QueueMaps): readonly Source<ConfigMapObject>[] {
  const files = new Map<string, string>();
  const tellQueues = (): readonly Change[] => {
    const file = names.flatMap((name) => files.get(name) ?? []).at(-1);
    return [{ kind: "queues", request: file === undefined ? null : configureRequest(file) }];
  };
  return names.map((name) => ({
    path: `/api/v1/namespaces/${namespace}/configmaps?fieldSelector=metadata.name=${name}`,
    keyOf: nameOf,
    put: ({ data }) => {
      const file = data?.["queues.yaml"];
      if (file === undefined) files.delete(name);
      else files.set(name, file);
      return tellQueues();
    },
    gone: () => {
      files.delete(name);
      return tellQueues();
    },
  }));
}

function nameOf({ metadata }: { readonly metadata?: ObjectMeta }): string {
  return metadata?.name ?? "";
}

function tellPods(pods: readonly PodFacts[]): readonly Change[] {
  return pods.map((pod) => ({ kind: "pod", pod }));
}

/** Watches all that the shim has to know of a cluster, until the signal fires. */
export async function watchCluster(api: Api, options: ClusterWatchOptions): Promise<void> {
  const { queues, onReady } = options;
  const hasGroups = await retry(() => isServed(api, podGroupsApi), options);
  const maps = queuesIn(queues);
  const reader = new PodReader();
  let missing = maps.length + (hasGroups ? 6 : 5);
  const onList = (): void => {
    missing -= 1;
    if (missing === 0) onReady();
  };
  await Promise.all([
    ...maps.map((map) => follow(api, map, options, onList)),
    follow(api, namespaces, options, onList),
    follow(api, nodes, options, onList),
    follow(api, priorityClasses, options, onList),
    hasGroups && follow(api, podGroups, options, onList),
    follow(api, volumesFor(reader), options, onList),
    follow(api, podsBy(reader), options, onList),
  ]);
}

async function isServed(api: Api, path: string): Promise<boolean> {
  try {
    await api.request("GET", path);
    return true;
  } catch (fault) {
    if (fault instanceof ApiError && fault.status === 404) return false;
    throw fault;
  }
}

/**
 * Tells of each object that has changed or gone, also where that happened in a gap of the watch.
 */
function follow<Item extends object>(
  api: Api,
  { path, keyOf, put, gone }: Source<Item>,
  { tell, onFault, signal }: ClusterWatchOptions,
  onFirstList: () => void,
): Promise<void> {
  const there = new Set<string>();
  let isListed = false;
  const set = (item: Item): void => {
    there.add(keyOf(item));
    put(item).forEach(tell);
  };
  const drop = (key: string): void => {
    there.delete(key);
    gone(key).forEach(tell);
  };
  const report = (event: WatchEvent<Item>): void => {
    if (event.type === "deleted") return drop(keyOf(event.item));
    if (event.type !== "list") return set(event.item);
    const now = new Set(event.items.map(keyOf));
    for (const key of [...there]) if (!now.has(key)) drop(key);
    event.items.forEach(set);
    if (!isListed) onFirstList();
    isListed = true;
  };
  return watchResource(api, path, { report, onFault, signal });
}
