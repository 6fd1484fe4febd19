import { type ApiObject, type Resource, resources } from "../cache/resources.js";
import type { Api } from "./api.js";
import { endpointsOf, isExpired, isUnavailable, type Page, Pager } from "./list.js";
import { type ConfigMapObject, findQueueFile } from "./queue-file.js";
import type { QueueMaps } from "./watch-cluster.js";

/** A snapshot of a cluster. */
export interface FetchedCluster {
  /** Its objects as raw JSON, each with `apiVersion` and `kind`, without `managedFields`. */
  readonly items: readonly object[];
  /** The queue file that applies, if there is one. */
  readonly queues: string | undefined;
}

/** A kind of object that can be listed. */
export type Listable = Pick<Resource, "kind" | "group" | "plural" | "versions">;

/**
 * Reads once all objects of a cluster that scheduling depends on, and its queue file. Except for
 * nodes and pods, a kind that is not served or may not be listed counts as absent.
 */
export async function fetchCluster(api: Api, maps: QueueMaps): Promise<FetchedCluster> {
  const [items, queues] = await Promise.all([
    fetchObjects(api, resources),
    fetchQueueFile(api, maps),
  ]);
  return { items, queues };
}

/** The queue file that applies, if there is one. */
export async function fetchQueueFile(
  api: Api,
  { namespace, names }: QueueMaps,
): Promise<string | undefined> {
  const maps = await Promise.all(names.map((name) => getConfigMap(api, namespace, name)));
  const queues = maps.flatMap((map) => findQueueFile(map) ?? []).at(-1);
  if (queues instanceof Error) throw queues;
  return queues;
}

/**
 * Lists all objects of these kinds.
 *
 * @param forbidden  receives the kinds that may not be listed, as `kubectl` names them
 */
export async function fetchObjects(
  api: Api,
  kinds: readonly Listable[],
  forbidden = new Set<string>(),
): Promise<readonly object[]> {
  return (await Promise.all(kinds.map((each) => listAll(api, each, forbidden)))).flat();
}

async function listAll(
  api: Api,
  resource: Listable,
  forbidden: Set<string>,
): Promise<readonly object[]> {
  const { kind, plural, group } = resource;
  for await (const { apiVersion, path } of endpointsOf(api, resource)) {
    try {
      return await listObjects(new Pager(api, path), { apiVersion, kind });
    } catch (error) {
      if (kind === "Node" || kind === "Pod" || !isUnavailable(error)) throw error;
      if (error.status === 403) forbidden.add(group ? `${plural}.${group}` : plural);
    }
  }
  return [];
}

async function listObjects(pager: Pager, type: object): Promise<readonly object[]> {
  for (;;) {
    // This is read before the attempt, because a failure changes the pager's page size.
    const isLastAttempt = pager.isUnpaged;
    try {
      const objects: object[] = [];
      for await (const { items } of pager.pages<ApiObject>()) {
        for (const item of items ?? [])
          objects.push({
            ...item,
            ...type,
            metadata: { ...item.metadata, managedFields: undefined },
          });
      }
      return objects;
    } catch (error) {
      if (isLastAttempt || !isExpired(error)) throw error;
    }
  }
}

/**
 * Reads a ConfigMap; empty if it does not exist. A user may be allowed to get it or, like the
 * scheduler itself, only to list it.
 */
async function getConfigMap(api: Api, namespace: string, name: string): Promise<ConfigMapObject> {
  const path = `/api/v1/namespaces/${namespace}/configmaps`;
  try {
    return await api.request("GET", `${path}/${name}`);
  } catch (error) {
    if (!isUnavailable(error)) throw error;
    if (error.status === 404) return {};
  }
  const selected = `${path}?fieldSelector=metadata.name=${name}`;
  return (await api.request<Page<ConfigMapObject>>("GET", selected)).items?.[0] ?? {};
}
