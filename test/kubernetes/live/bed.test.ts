import { afterAll, beforeAll, expect, test } from "vitest";
import { podGroupVersion } from "../bed/api-server.js";
import { type Bed, startBed } from "../bed/start-bed.js";
import { until } from "../bed/until.js";

let bed: Bed;
beforeAll(async () => {
  bed = await startBed({ hasControllers: true });
});
afterAll(() => bed?.stop());

const pods = "/api/v1/namespaces/default/pods";

test("a node becomes ready", async () => {
  await bed.addNodes(1, { cpu: 4 });
  await until(async () => {
    const { status } = await bed.api.get("/api/v1/nodes/node-0");
    expect(status.conditions).toContainEqual(
      expect.objectContaining({ type: "Ready", status: "True" }),
    );
    expect(status.allocatable.cpu).toBe("4");
  });
});

test("a pod runs once it is bound", async () => {
  const spec = { containers: [{ name: "main", image: "any" }], schedulerName: "nobody" };
  await bed.api.post(pods, { metadata: { name: "one" }, spec });
  const target = { kind: "Node", name: "node-0" };
  await bed.api.post(`${pods}/one/binding`, { metadata: { name: "one" }, target });
  await until(async () => {
    const { status } = await bed.api.get(`${pods}/one`);
    expect(status.phase).toBe("Running");
  });
});

test("the pods of a Job point to its group", { tags: ["native"] }, async () => {
  const template = {
    spec: {
      containers: [{ name: "main", image: "any" }],
      restartPolicy: "Never",
      schedulerName: "nobody",
    },
  };
  const scheduling = { schedulingPolicy: { gang: {} } };
  const spec = { parallelism: 2, completions: 2, completionMode: "Indexed", scheduling, template };
  await bed.api.post("/apis/batch/v1/namespaces/default/jobs", { metadata: { name: "j" }, spec });
  await until(async () => {
    const { items } = await bed.api.get(`${pods}?labelSelector=job-name%3Dj`);
    expect(items).toHaveLength(2);
    const group = items[0].spec.schedulingGroup.podGroupName;
    const groups = `/apis/scheduling.k8s.io/${await podGroupVersion()}/namespaces/default/podgroups`;
    const { spec } = await bed.api.get(`${groups}/${group}`);
    expect(spec.schedulingPolicy).toEqual({ gang: { minCount: 2 } });
  });
});

test("a service account has only the rights that it was given", async () => {
  await bed.kubectl("create", "serviceaccount", "guest");
  await bed.kubectl("create", "clusterrole", "reader", "--verb=get,list", "--resource=nodes");
  const account = "--serviceaccount=default:guest";
  await bed.kubectl("create", "clusterrolebinding", "reader", "--clusterrole=reader", account);
  const asGuest = `--kubeconfig=${await bed.kubeconfigOf("default", "guest")}`;
  await until(async () => expect(await bed.kubectl(asGuest, "get", "nodes")).toContain("node-0"));
  await expect(bed.kubectl(asGuest, "get", "pods")).rejects.toThrow(/forbidden/i);
});
