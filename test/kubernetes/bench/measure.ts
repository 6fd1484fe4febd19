import type { Api, Json } from "../bed/api.js";
import { until } from "../bed/until.js";

const pods = "/api/v1/namespaces/default/pods";

/** Runs a task for each thing, 32 at once. */
export async function forEach<T>(things: readonly T[], task: (thing: T) => Promise<unknown>) {
  const rest = things.values();
  const work = async () => {
    for (const thing of rest) await task(thing);
  };
  await Promise.all(Array.from({ length: 32 }, work));
}

/** Creates pods. Returns how many a second were bound, counted from the first creation. */
export async function measurePods(api: Api, manifests: readonly object[]): Promise<number> {
  const { bound, stop } = await watchBindings(api, manifests.length);
  const start = performance.now();
  await forEach(manifests, (pod) => api.post(pods, pod));
  const { end } = await bound;
  stop();
  return (manifests.length / (end - start)) * 1000;
}

/** Creates pods, then starts their scheduler. The rate counts from the first binding. */
export async function measureExisting(
  api: Api,
  manifests: readonly object[],
  startScheduler: () => Promise<void>,
): Promise<number> {
  await forEach(manifests, (pod) => api.post(pods, pod));
  const { bound, stop } = await watchBindings(api, manifests.length);
  await startScheduler();
  const { start, end } = await bound.finally(stop);
  return (manifests.length / (end - start)) * 1000;
}

/** The ceiling: bindings without a scheduler, observed through the same watch as a scheduler's. */
export async function measureBindings(api: Api, manifests: readonly Json[]): Promise<number> {
  const { items: nodes } = await api.get("/api/v1/nodes");
  return measureExisting(api, manifests, () =>
    forEach([...manifests.keys()], (i) => {
      const { name } = manifests[i].metadata;
      const target = { kind: "Node", name: nodes[i % nodes.length].metadata.name };
      return api.post(`${pods}/${name}/binding`, { metadata: { name }, target });
    }),
  );
}

/** Deletes all pods, and returns once none is left. */
export async function removePods(api: Api): Promise<void> {
  await api.delete(`${pods}?gracePeriodSeconds=0`);
  await until(async () => {
    const { items } = await api.get(`${pods}?limit=1`);
    if (items.length > 0) throw new Error("pods are left");
  }, 120_000);
}

interface Bindings {
  /** When the first and the last pod were bound. */
  readonly bound: Promise<{ readonly start: number; readonly end: number }>;
  stop(): void;
}

/** Waits for a number of pods to be bound. */
async function watchBindings(api: Api, count: number): Promise<Bindings> {
  const { metadata } = await api.get(`${pods}?limit=1`);
  const names = new Set<string>();
  const { promise, resolve, reject } = defer<Awaited<Bindings["bound"]>>();
  let start = 0;
  const late = setTimeout(() => reject(new Error(`${names.size} of ${count} are bound`)), 120_000);
  const from = `watch=true&resourceVersion=${metadata.resourceVersion}`;
  const stop = await api.watch(`${pods}?${from}`, (_, pod) => {
    if (names.size === 0) start = performance.now();
    if (pod.spec.nodeName !== undefined) names.add(pod.metadata.name);
    if (names.size === count) resolve({ start, end: performance.now() });
  });
  return {
    bound: promise.finally(() => clearTimeout(late)),
    stop,
  };
}

function defer<T>() {
  let resolve: (value: T) => void = () => {};
  let reject: (error: Error) => void = () => {};
  const promise = new Promise<T>((...both) => {
    [resolve, reject] = both;
  });
  return { promise, resolve, reject };
}
