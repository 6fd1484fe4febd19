import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { startGanger } from "../bed/ganger.js";
import { type Bed, startBed } from "../bed/start-bed.js";
import { until } from "../bed/until.js";

let bed: Bed;
beforeAll(async () => {
  bed = await startBed({ hasControllers: true });
  await bed.addNodes(2, { cpu: 4 });
});
afterAll(() => bed?.stop());

test("the example of the docs runs whole with its rights, or waits and says why", async () => {
  const file = (name: string) =>
    fileURLToPath(new URL(`../../../docs/kubernetes/${name}`, import.meta.url));
  await bed.kubectl("apply", "-f", file("access.yaml"), "-f", file("queues.yaml"));
  const kubeconfig = await bed.kubeconfigOf("ganger", "ganger");
  startGanger({ ...bed, kubeconfig }, "ganger", "--namespace", "ganger");

  for (let i = 0; i < 3; i += 1) await bed.kubectl("create", "-f", file("gang-job.yaml"));
  await until(async () => {
    const { items } = await bed.api.get("/api/v1/namespaces/default/pods");
    const waiting = items.filter(({ spec }: Json) => spec.nodeName === undefined);
    expect([items.length, waiting.length]).toEqual([12, 4]);
    const [condition] = waiting[0].status.conditions;
    expect(condition.message).toBe(
      "the cluster has insufficient headroom for the whole gang: 8 of 8 vcore in use, 4 requested" +
        "; position 1 in queue root.lab",
    );
    const { items: events } = await bed.api.get("/api/v1/namespaces/default/events");
    const reported = events.filter(({ reason }: Json) => reason === "FailedScheduling");
    expect(reported.length).toBe(4);
  });
});

test("an invalid queue file gives an event on its ConfigMap", async () => {
  const home = "/api/v1/namespaces/ganger";
  const data = { "queues.yaml": "partitions: 1" };
  await bed.api.patch(`${home}/configmaps/yunikorn-configs`, { data });
  await until(async () => {
    const { items } = await bed.api.get(`${home}/events`);
    expect(items).toMatchObject([{ reason: "BadQueues", involvedObject: { kind: "ConfigMap" } }]);
  });
});
