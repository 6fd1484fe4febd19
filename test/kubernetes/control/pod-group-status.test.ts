import { expect, test } from "vitest";
import { PodGroupStatusWriter } from "../../../src/kubernetes/control/pod-group-status.js";
import { waitingPods } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import { clusterOf, native, objectsOf, pairs } from "../support/group-trees.js";
import { ObjectCluster } from "../support/object-cluster.js";
import { composite, node } from "../support/objects.js";
import { fakeApi } from "./fake-api.js";

test("each status is written once, to a PodGroup and to its composite parent", async () => {
  const api = fakeApi(() => ({}));
  const writer = new PodGroupStatusWriter(api, () => {});
  const cluster = new ObjectCluster([node("a1"), ...composite(1, ["child"])]);
  for (const added of [[], [], [node("b1")], []]) {
    const { shim } = cluster.add(...added);
    await writer.update(shim.book, waitingPods(shim, 0), 0);
  }
  const write = (path: string, type: string, status: string) => ({
    path: `/apis/scheduling.k8s.io/${path}/status`,
    body: { status: { conditions: [{ type, status }] } },
  });
  expect(api.asked).toMatchObject(
    ["False", "True"].flatMap((status) => [
      write("v1beta1/namespaces/default/podgroups/child", "PodGroupInitiallyScheduled", status),
      write(
        "v1alpha3/namespaces/default/compositepodgroups/serve",
        "CompositePodGroupInitiallyScheduled",
        status,
      ),
    ]),
  );
});

test("a pending composite of composites gets the reason of its pods", async () => {
  const api = fakeApi(() => ({}));
  const { shim } = clusterOf(
    "ax1",
    objectsOf(native, { children: [{ name: "inner", children: pairs("p") }] }),
  );
  const waiting = waitingPods(shim, 0);
  await new PodGroupStatusWriter(api, () => {}).update(shim.book, waiting, 0);
  expect(api.asked.find(({ path }) => path.endsWith("/train/status"))?.body).toMatchObject({
    status: { conditions: [{ status: "False", message: waiting[0].sentence }] },
  });
});
