import { expect, test } from "vitest";
import { ApiError } from "../../../src/kubernetes/control/api.js";
import { Dispatcher } from "../../../src/kubernetes/control/dispatcher.js";
import { ObjectCluster } from "../support/object-cluster.js";
import { inGang, node, pod } from "../support/objects.js";
import { fakeApi } from "./fake-api.js";

/** A gang of two has one pod, and the watch does not show the pod of its placeholder yet. */
function placed() {
  const cluster = new ObjectCluster([node("a1"), node("a2"), pod("g-0", inGang("g", 2))]);
  const creations = [];
  cluster.isSlow = (action) => action.kind === "createPlaceholder" && creations.push(action) > 0;
  cluster.wait(2000);
  expect(creations).toHaveLength(1);
  const send = (answer = () => undefined) =>
    new Dispatcher(fakeApi(answer), cluster.shim.book, {
      mayAct: () => true,
      onDone: () => {},
      onFault: () => {},
      onDenied: () => {},
      signal: new AbortController().signal,
    }).dispatch(creations);
  return { cluster, send, nodeName: creations[0].nodeName };
}

const member = pod("g-1", inGang("g", 2));

test("a member is bound only after the placeholder pod that was on its way is gone", async () => {
  const { cluster, send, nodeName } = placed();
  await send();
  expect(cluster.add(member).nodesOf("g-1")).toBe("");
  expect(cluster.pending("g-1")?.sentence).toContain(
    `placeholder pod to be deleted from ${nodeName}`,
  );
  expect(cluster.completeSlowActions().nodesOf("g-1")).toBe(nodeName);
  expect(cluster.nodesOf("")).toBe("a1 a2");
});

test("so is another pod, after the gang was deleted", async () => {
  const { cluster, send } = placed();
  await send();
  expect(cluster.delete("Pod/g-0").add(pod("p-0"), pod("p-1")).nodesOf("p")).toHaveLength(2);
  expect(cluster.completeSlowActions().nodesOf("p")).toBe("a1 a2");
  expect(cluster.nodesOf("")).toBe("a1 a2");
});

test("the wait ends if the placeholder pod never appears", async () => {
  const { cluster, send, nodeName } = placed();
  await send();
  expect(cluster.add(member).wait(9999).nodesOf("g-1")).toBe("");
  expect([cluster.wait(60_000).nodesOf("g-1"), cluster.boundAt("g-1")]).toEqual([nodeName, 12_000]);
});

test("nothing waits for a placeholder pod that was not sent, or was refused", async () => {
  const [unsent, refused] = [placed(), placed()];
  await refused.send(() => {
    throw new ApiError(403, "denied");
  });
  for (const { cluster, nodeName } of [unsent, refused])
    expect(cluster.add(member).nodesOf("g-1")).toBe(nodeName);
});
