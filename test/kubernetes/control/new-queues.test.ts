import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { ApiError } from "../../../src/kubernetes/control/api.js";
import { Replica } from "../../../src/kubernetes/control/replica.js";
import type { Json } from "../bed/api.js";
import { inQueue, nodes, pod } from "../support/objects.js";
import { fakeApi } from "./fake-api.js";

const timeout = 20_000;

const fileWith = (leaves: string) => `
partitions:
  - name: default
    queues: [{ name: root, submitacl: "*", queues: [${leaves}] }]`;

/**
 * Leads until a pod of `queue` is bound. Returns the history as of that binding, which is what the
 * next leader would find after a crash, and the history after the shutdown.
 */
async function leadUntilBound(file: string, queue: string, saved: Json = {}, canWrite = true) {
  const metadata = { uid: "1", namespace: "default", creationTimestamp: new Date().toISOString() };
  const lists: Json = {
    nodes: nodes("a1"),
    pods: [pod("job", { metadata }, inQueue(queue))],
    "namespaces/ganger/configmaps": [{ metadata: { name: "q" }, data: { "queues.yaml": file } }],
  };
  let [history, atBinding]: Json[] = [saved];
  const api = fakeApi(
    async ({ method, path, body }: Json) => {
      if (path.endsWith("/binding")) atBinding = history;
      if (!path.endsWith("/ganger-history"))
        return { items: lists[path.replace(/^\/api\/v1\/|\?.*/g, "")] ?? [] };
      if (method === "GET") return history;
      await sleep(50);
      if (!canWrite) throw new ApiError(403, "forbidden");
      history = body;
    },
    async (_, { signal } = {}) => {
      const stream = new Readable({ read: () => {} });
      signal?.addEventListener("abort", () => stream.destroy(new Error("stopped")));
      return stream;
    },
  );
  const queues = { namespace: "ganger", names: ["q"] };
  const settings = { schedulerName: "ganger", gatherMs: 0, startGate: "fit", queues } as const;
  const stop = new AbortController();
  const leading = new Replica(api, settings, {}).lead(() => true, stop.signal);
  try {
    await expect.poll(() => atBinding, { timeout }).toBeDefined();
  } finally {
    stop.abort();
    await leading;
  }
  return { atBinding, history };
}

const textOf = ({ binaryData }: Json) => `${gunzipSync(Buffer.from(binaryData.ganger, "base64"))}`;
const [before, after] = [fileWith("{ name: lab }"), fileWith("{ name: lab }, { name: team }")];

test("new queues are saved before the first binding under them", { timeout }, async () => {
  const { history } = await leadUntilBound(before, "lab");
  const { atBinding } = await leadUntilBound(after, "team", history);
  expect(textOf(atBinding)).toContain('"name":"team"');
});

test("a new leader with the same queues binds before it saves", { timeout }, async () => {
  const { history } = await leadUntilBound(before, "lab");
  const { atBinding } = await leadUntilBound(before, "lab", history);
  expect(atBinding).toBe(history);
});

test("pods are bound although the new queues cannot be saved", { timeout }, async () => {
  const { history } = await leadUntilBound(before, "lab");
  const { atBinding } = await leadUntilBound(after, "team", history, false);
  expect(atBinding).toBe(history);
});
