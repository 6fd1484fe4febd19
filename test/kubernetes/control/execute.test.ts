import { expect, test } from "vitest";
import type { Action } from "../../../src/kubernetes/cache/action.js";
import { execute } from "../../../src/kubernetes/control/execute.js";
import { aPod } from "../support/fake-kubernetes.js";
import { fakeApi } from "./fake-api.js";

test("an eviction records its reason first, and keeps the pod's grace period", async () => {
  const api = fakeApi(() => undefined);
  const pod = aPod("p", "vcore=1", { nodeName: "n1" });
  const action: Action = { kind: "evict", pod, cause: "Preempted", reason: "it makes room." };
  await execute(api, action);
  const path = "/api/v1/namespaces/default/pods/p";
  const why = { type: "DisruptionTarget", status: "True", message: "it makes room." };
  expect(api.asked).toMatchObject([
    {
      method: "POST",
      body: {
        kind: "Event",
        reason: "Preempted",
        message: "it makes room.",
        involvedObject: { uid: pod.uid },
      },
    },
    { method: "PATCH", path: `${path}/status`, body: { status: { conditions: [why] } } },
    { method: "DELETE", path, body: { preconditions: { uid: pod.uid } } },
  ]);
  expect(api.asked[2]?.body).not.toHaveProperty("gracePeriodSeconds");
});

test("B-17 an eviction passes a capped grace period to the deletion", async () => {
  const api = fakeApi(() => undefined);
  const pod = aPod("p", "vcore=1", { nodeName: "n1" });
  await execute(api, {
    kind: "evict",
    pod,
    cause: "Preempted",
    reason: "",
    gracePeriodSeconds: 60,
  });
  expect(api.asked[2]).toMatchObject({ method: "DELETE", body: { gracePeriodSeconds: 60 } });
});

test("a warning about a priority class is an event in the default namespace", async () => {
  const api = fakeApi(() => undefined);
  const about = { kind: "PriorityClass", namespace: "", name: "agents" } as const;
  await execute(api, { kind: "warn", about, message: "ignored" });
  const involvedObject = { apiVersion: "scheduling.k8s.io/v1", ...about };
  const body = { metadata: { namespace: "default" }, involvedObject };
  expect(api.asked).toMatchObject([{ path: "/api/v1/namespaces/default/events", body }]);
});
