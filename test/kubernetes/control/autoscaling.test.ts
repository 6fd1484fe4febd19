import { expect, test } from "vitest";
import { ApiError } from "../../../src/kubernetes/control/api.js";
import { Autoscaling } from "../../../src/kubernetes/control/autoscaling.js";
import { BufferWriter } from "../../../src/kubernetes/control/buffer-writer.js";
import { Dispatcher } from "../../../src/kubernetes/control/dispatcher.js";
import { readAttempt } from "../../../src/kubernetes/objects/read-buffer.js";
import { waitingPods } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import { ganger } from "../../support/cli.js";
import type { Json } from "../bed/api.js";
import { ObjectCluster } from "../support/object-cluster.js";
import { inGang, merge, nodes, pods } from "../support/objects.js";
import { fakeApi } from "./fake-api.js";

/** A pending gang of two, and an API server that stores one buffer. */
class Setup {
  readonly cluster = new ObjectCluster(pods("g", 2, inGang("g", 2)), { autoscaling: {} });
  readonly log: string[] = [];
  buffer: Json;
  failure: readonly [RegExp, number, string?] | undefined;
  readonly api = fakeApi(({ method, path, body }) => {
    if (this.failure?.[0].test(`${method} ${path}`))
      throw new ApiError(this.failure[1], this.failure[2] ?? "no");
    if (!path.includes("capacitybuffers")) return { metadata: { uid: "role" } };
    // The autoscaler has caught up by the time that a single buffer is read.
    if (method === "GET" && !path.includes("?"))
      return { ...this.buffer, status: this.buffer.spec };
    if (method === "GET") return { items: [this.buffer ?? []].flat() };
    const stored = this.buffer ?? { metadata: { namespace: "default" }, status: {} };
    this.buffer = method === "DELETE" ? undefined : merge(stored, body);
    return this.buffer;
  });
  autoscaling!: Autoscaling;

  lead(): this {
    this.autoscaling = new Autoscaling(this.api, this.cluster.restart().shim, {
      onFault: () => this.log.push("error"),
      onNotice: () => this.log.push("warning"),
    });
    return this;
  }

  /** Lets time pass, updates the buffers, and returns the replicas and the pods' reason. */
  async step(ms = 1000): Promise<[number | undefined, string]> {
    const { shim } = this.cluster.wait(ms);
    const [{ scaleUps, writer }, { now }] = [this.autoscaling, shim.book];
    await this.autoscaling.refresh(now);
    const buffers = scaleUps.plan(waitingPods(shim, now), now);
    if (buffers) await writer.write(buffers, now);
    const [pod] = scaleUps.explain(waitingPods(shim, now));
    return [this.buffer?.spec.replicas, pod?.wantsNode ? "Unschedulable" : pod?.kind];
  }
}

test.each([
  [/capacitybuffers/, 404],
  [/capacitybuffers/, 403],
  [/POST .*capacitybuffers/, 403],
  [/PATCH/, 403],
  [/podtemplates/, 422],
  [/podtemplates/, 409, 'admission webhook "w" denied the request: no'],
])("if %s gets %i, one warning is logged and the pods are Unschedulable", async (...failure) => {
  const setup = Object.assign(new Setup().lead(), { failure });
  for (let i = 0; i < 3; i++) await setup.step(60_000);
  expect([await setup.step(), setup.log]).toEqual([[undefined, "Unschedulable"], ["warning"]]);
});

test("an API that appears later is used, and a server error is retried", async () => {
  const setup = Object.assign(new Setup().lead(), { failure: [/capacitybuffers/, 404] });
  await setup.step();
  setup.failure = [/PATCH/, 500];
  expect(await setup.step(15_000)).toEqual([0, "scale-up"]);
  setup.failure = undefined;
  expect([await setup.step(), setup.log]).toEqual([
    [2, "scale-up"],
    ["warning", "error"],
  ]);
});

test("a server error creates no buffer that would outlast the role", async () => {
  const setup = Object.assign(new Setup().lead(), { failure: [/clusterroles/, 503] });
  await setup.step();
  setup.failure = undefined;
  await setup.step();
  expect(setup.buffer.metadata.ownerReferences).toMatchObject([{ uid: "role" }]);
});

test("a terminating namespace gets neither a warning nor Unschedulable pods", async () => {
  const message = "unable to create new content in namespace x because it is being terminated";
  const setup = Object.assign(new Setup().lead(), { failure: [/POST/, 403, message] });
  await setup.step();
  expect([await setup.step(), setup.log]).toEqual([[undefined, "scale-up"], []]);
});

test.each([
  ['Operation cannot be fulfilled on resourcequotas "q": the object has been modified', 2],
  ['podtemplates "t" already exists', 1],
])("after the conflict '%s', a template is sent %i times", async (message, count) => {
  const setup = Object.assign(new Setup().lead(), { failure: [/podtemplates/, 409, message] });
  await setup.step();
  setup.failure = undefined;
  for (let i = 0; i < 3; i++) await setup.step(15_000);
  expect(setup.api.asked.filter(({ path }) => path.endsWith("podtemplates"))).toHaveLength(count);
});

test("a deleted template is created again", async () => {
  const setup = new Setup().lead();
  await setup.step();
  setup.buffer.status.conditions = [{ reason: "PodTemplateNotFound" }];
  await setup.step(15_000);
  expect(setup.api.asked.filter(({ path }) => path.endsWith("podtemplates"))).toHaveLength(2);
});

test("writes that keep failing do not block the others", async () => {
  const { api } = Object.assign(new Setup(), { failure: [/POST/, 500] });
  const tried = new Set<string>();
  const writer = new BufferWriter(api, "ganger", (_, id) => tried.add(id));
  const buffers = Array.from({ length: 30 }, (_, i) => ({ name: `b${i}`, applicationID: `g${i}` }));
  for (const now of [0, 1000]) await writer.write(buffers, now);
  expect(tried.size).toBe(30);
});

test("a new leader retries its first list", async () => {
  const { shim } = new Setup().cluster;
  const faults = [new ApiError(429, "storage is (re)initializing")];
  const api = fakeApi(() => {
    if (faults.length > 0) throw faults.pop();
    return { items: [] };
  });
  await new Autoscaling(api, shim, { onFault: () => {} }).adopt(new AbortController().signal);
  expect([shim.book.canScaleUp, api.asked.length]).toEqual([true, 2]);
});

test("a buffer that stays unready is given up, with the autoscaler's message", async () => {
  const setup = new Setup().lead();
  await setup.step();
  const report = (status: string) => {
    setup.buffer.status.conditions = [{ type: "ReadyForProvisioning", status, message: "denied" }];
    return setup.step(30_000);
  };
  for (const status of ["False", "True", "False", "False"])
    expect(await report(status)).toEqual([2, "scale-up"]);
  expect([await report("False"), setup.log]).toEqual([[0, "Unschedulable"], ["warning"]]);
  const [{ sentence }] = setup.autoscaling.scaleUps.explain([setup.cluster.pending("g-0")]);
  expect(sentence).toContain("because the autoscaler refused one: denied");
});

test("a buffer's pod names the scheduler", async () => {
  const setup = new Setup().lead();
  await setup.step();
  const { body } = setup.api.asked.find(({ path }) => path.endsWith("podtemplates"));
  expect(body.template.spec.schedulerName).toBe("ganger");
});

test.each(["BufferEmpty", "BufferIsEmpty"])(
  "a new leader keeps the deadline, and deletes a buffer after %s",
  async (reason) => {
    const setup = new Setup().lead();
    await setup.step();
    const { buffer } = setup;
    await setup.lead().step(60_000);
    expect(setup.buffer.spec).toEqual(buffer.spec);
    expect(readAttempt(setup.buffer).withdrawAt).toBe(901_000);
    setup.cluster.delete("Pod/g-0", "Pod/g-1");
    expect([await setup.lead().step(), await setup.step()].map(([count]) => count)).toEqual([0, 0]);
    setup.buffer.status.conditions = [{ reason }];
    await setup.step();
    expect(setup.buffer).toBeUndefined();
  },
);

test("a buffer is emptied before the first binding of its gang", async () => {
  const setup = new Setup().lead();
  await setup.step();
  const { api, cluster, autoscaling } = setup;
  setup.buffer.status.replicas = 2;
  const [bindings, replicas] = [[], []];
  cluster.isSlow = (action) => bindings.push(action) > 0;
  cluster.add(...nodes("a1 a2"));
  await new Dispatcher(api, cluster.shim.book, {
    mayAct: () => true,
    beforeBinding: autoscaling.beforeBinding,
    onDone: () => replicas.push(setup.buffer.spec.replicas),
    signal: new AbortController().signal,
  }).dispatch(bindings);
  expect(api.asked.slice(-4).map(({ method }) => method)).toEqual(["PATCH", "GET", "POST", "POST"]);
  expect(replicas).toEqual([0, 0]);
});

test.each([
  [["--scale-up-timeout=5m"], "needs --autoscaling"],
  [["--autoscaling", "--scale-up-timeout=0s"], "at least 1s"],
  [["--autoscaling", "--scale-up-timeout=soon"], "must be a duration"],
])("the options %j are refused", (options, message) => {
  expect(ganger("kubernetes", "--kubeconfig=missing", ...options).stderr).toContain(message);
});
