import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { startGanger } from "../bed/ganger.js";
import { type Bed, startBed } from "../bed/start-bed.js";
import { until } from "../bed/until.js";
import { aPod } from "../support/pods.js";

const pods = "/api/v1/namespaces/default/pods";
const queues = `
partitions:
  - name: default
    queues:
      - name: root
        submitacl: "*"
        queues:
          - name: lab
          - name: prod
            resources: { guaranteed: { vcore: 4 } }
            properties: { preemption.delay: 1s }
`;

let bed: Bed;
beforeAll(async () => {
  bed = await startBed({ hasControllers: true });
  await bed.addNodes(2, { cpu: 4 });
  const metadata = { name: "yunikorn-configs" };
  const data = { "queues.yaml": queues };
  await bed.api.post("/api/v1/namespaces/default/configmaps", { metadata, data });
  startGanger(bed);
});
afterAll(() => bed?.stop());
afterEach(async () => {
  await bed.api.delete(`${pods}?gracePeriodSeconds=0`);
  await until(async () => expect(await boundPods()).toEqual([]));
});

/** A pod for ganger in one of the two queues. */
function inQueue(queue: "lab" | "prod", name: string, cpu: string, spec: Json = {}): Json {
  return aPod(name, cpu, { labels: { queue: `root.${queue}` }, spec });
}

async function create(...all: readonly Json[]): Promise<void> {
  for (const pod of all) await bed.api.post(pods, pod);
}

/** The bound pods with their nodes. */
async function boundPods(): Promise<readonly string[]> {
  const { items } = await bed.api.get(pods);
  const bound = items.filter(({ spec }: Json) => spec.nodeName !== undefined);
  return bound.map(({ metadata, spec }: Json) => `${metadata.name} ${spec.nodeName}`).sort();
}

test("resources of other schedulers' pods are not allocated", async () => {
  const theirs = { schedulerName: "other", nodeName: "node-0" };
  await create(aPod("theirs", "3", { spec: theirs }));
  await create(inQueue("lab", "a", "2"), inQueue("lab", "b", "3"));
  await until(async () =>
    expect((await boundPods()).join()).toMatch(/^[ab] node-1,theirs node-0$/),
  );
  await bed.api.delete(`${pods}/theirs?gracePeriodSeconds=0`);
  await until(async () => expect((await boundPods()).join()).toMatch(/^a node-.,b node-.$/));
});

test("a pod is preempted to reclaim a guarantee, with an event", async () => {
  await create(inQueue("lab", "a", "4"), inQueue("lab", "b", "4"));
  await until(async () => expect(await boundPods()).toHaveLength(2));
  await create(inQueue("prod", "p", "4"));
  await until(async () => expect((await boundPods()).join()).toMatch(/^[ab] .*,p /));
  const { items } = await bed.api.get("/api/v1/namespaces/default/events");
  const [event] = items.filter(({ reason }: Json) => reason === "Preempted");
  expect(event.message).toMatch(
    /default\/p".*below its guarantee.*queue root.prod, rule guarantee/,
  );
});

test("a window evicts a pod and closes its node, and a malformed one gives an event", async () => {
  const annotate = (name: string, windows: string | null) =>
    bed.api.patch(`/api/v1/nodes/${name}`, {
      metadata: { annotations: { "ganger/windows": windows } },
    });
  await annotate("node-1", "tonight");
  await create(inQueue("lab", "a", "4"), inQueue("lab", "b", "4"));
  await until(async () => expect(await boundPods()).toHaveLength(2));
  await annotate("node-0", JSON.stringify([{ startAt: new Date(), evict: true }]));
  await create(inQueue("lab", "c", "4"));
  await until(async () => {
    const events = await bed.kubectl("get", "events");
    expect(events).toMatch(/Preempted.*rule window/);
    expect(events).toMatch(/pod\/c .*a window permanently closes/);
    expect(await bed.kubectl("describe", "node", "node-1")).toContain("ganger/windows is ignored");
  });
  await annotate("node-0", null);
  await until(async () => expect(await boundPods()).toContain("c node-0"));
});

test("a DaemonSet runs on each node, whether it is cordoned or full", async () => {
  await bed.api.patch("/api/v1/nodes/node-1", { spec: { unschedulable: true } });
  await create(inQueue("lab", "full", "4"));
  await until(async () => expect(await boundPods()).toEqual(["full node-0"]));
  const annotations = { "ganger/privileged": "true" };
  await bed.api.patch("/api/v1/namespaces/default", { metadata: { annotations } });
  const labels = { agent: "yes", queue: "root.lab" };
  const spec = {
    selector: { matchLabels: { agent: "yes" } },
    template: { metadata: { labels }, spec: aPod("", "1").spec },
  };
  const sets = "/apis/apps/v1/namespaces/default/daemonsets";
  await bed.api.post(sets, { metadata: { name: "agent" }, spec });
  await until(async () => {
    const nodes = (await boundPods()).map((line) => line.replace(/-.* /, " "));
    expect(nodes.sort()).toEqual(["agent node-0", "agent node-1"]);
  });
  await bed.api.delete(`${sets}/agent?propagationPolicy=Background`);
  await bed.api.patch("/api/v1/nodes/node-1", { spec: { unschedulable: null } });
});
