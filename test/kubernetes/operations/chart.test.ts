import { join } from "node:path";
import { loadAll } from "js-yaml";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Bed, startBed } from "../bed/start-bed.js";
import { chart, helm, run } from "./chart.js";

let bed: Bed;
beforeAll(async () => {
  bed = await startBed();
});
afterAll(() => bed?.stop());

const render = async (...settings: string[]) => {
  const options = [
    "--namespace=batch",
    "--kube-version=1.36.0",
    ...settings.map((each) => `--set=${each}`),
  ];
  return loadAll((await run("helm", ["template", "ganger", chart, ...options])).stdout).filter(
    Boolean,
  );
};

test("the plain manifests are those of the chart", async () => {
  const script = join(import.meta.dirname, "../../../.ci/manifests.mjs");
  expect((await run(process.execPath, [script, "--check"])).stderr).toBe("");
});

test("the scheduler names and the namespace reach every manifest", async () => {
  const text = JSON.stringify(await render("schedulerNames={volcano,ganger}"));
  expect(text).toContain("--scheduler-name=volcano,ganger");
  expect(text).toContain("in 'volcano,ganger'.split");
  expect(text).toContain('"resourceNames":["volcano"]');
  expect(text).toContain("system:serviceaccount:batch:ganger");
  expect(text).not.toMatch(/"namespaces?":\[?"ganger"/);
});

test.each([
  [["--kube-version=1.33.4"], undefined],
  [["--kube-version=1.36.1-eks-1"], "v1"],
  [
    [
      "--kube-version=1.34.3",
      "--api-versions=admissionregistration.k8s.io/v1beta1/MutatingAdmissionPolicy",
    ],
    "v1beta1",
  ],
])("with %j, the routing policy has the version %s", async (options, version) => {
  const { stdout } = await run("helm", ["template", "ganger", chart, ...options]);
  expect(/(\w+)\nkind: MutatingAdmissionPolicy\n/.exec(stdout)?.[1]).toBe(version);
});

test("one value turns on autoscaling and its permissions", async () => {
  expect(JSON.stringify(await render())).not.toMatch(/autoscaling/);
  const text = JSON.stringify(await render("autoscaling.enabled=true"));
  expect(text).toContain('"--autoscaling","--scale-up-timeout=15m"');
  expect(text).toContain("capacitybuffers");
});

test("the address and the timeout for a pod's start are values", async () => {
  const text = JSON.stringify(await render("listenAddress=::", "podStartTimeout=off"));
  expect(text).toContain('"--listen=:::9180","--pod-start-timeout=off"');
});

test("a value turns off node refusals", async () => {
  expect(JSON.stringify(await render())).not.toContain("--node-refusals");
  expect(JSON.stringify(await render("nodeRefusals=false"))).toContain("--node-refusals=off");
});

test("the ServiceMonitor selects a Service with the port of the metrics", async () => {
  const objects = await render(
    "serviceMonitor.enabled=true",
    "prometheusRule.enabled=true",
    "dashboard.enabled=true",
  );
  const [monitor, service, rule] = ["ServiceMonitor", "Service", "PrometheusRule"].map((kind) =>
    objects.find((each) => each.kind === kind),
  );
  const dashboard = objects.find(({ metadata }) => metadata.labels?.grafana_dashboard);
  expect(service.metadata.labels).toEqual(monitor.spec.selector.matchLabels);
  expect(service.spec.ports).toMatchObject([{ name: monitor.spec.endpoints[0].port, port: 9180 }]);
  expect(JSON.stringify(rule.spec.groups)).toContain("{{ $labels.queue }}");
  expect(JSON.parse(dashboard.data["ganger.json"]).title).toBe("ganger");
});

test.each([
  "schedulerName=volcano",
  "schedulerNames={a'b}",
  "startGate=off",
  "podStartTimeout=soon",
  "listenAddress=127.0.0.1:80",
])("the value %s is refused", async (setting) => {
  await expect(render(setting)).rejects.toThrow(/schema/);
});

test("an upgrade keeps the queues, unless their value changes", async () => {
  const path = "/api/v1/namespaces/batch/configmaps/yunikorn-configs";
  const current = async () => (await bed.api.get(path)).data["queues.yaml"];
  await helm(bed, "install", { queues: "first" }, "--create-namespace");
  await helm(bed, "upgrade", { queues: "second" });
  expect(await current()).toBe("second");
  await bed.api.patch(path, { data: { "queues.yaml": "edited" } });
  for (const values of [{ queues: "second", replicas: 1 }, { replicas: 3 }, { queues: "second" }]) {
    await helm(bed, "upgrade", values);
    expect(await current()).toBe("edited");
  }
  await run("helm", ["uninstall", "ganger", "--namespace=batch", `--kubeconfig=${bed.kubeconfig}`]);
  expect(await current()).toBe("edited");
});

test("an installation gets fenced queues, and an upgrade only warns of others", async () => {
  const maps = "/api/v1/namespaces/batch/configmaps";
  const defaults = async () => (await bed.api.get(`${maps}/yunikorn-defaults`)).data["queues.yaml"];
  await bed.api.delete(`${maps}/yunikorn-configs`).catch(() => {});
  await bed.api.delete(`${maps}/ganger-history`).catch(() => {});
  for (const command of ["install", "upgrade"]) {
    expect(await helm(bed, command, {}, "--create-namespace")).not.toContain("WARNING");
    expect(await defaults()).toContain("priority.policy: fence");
  }
  // As after the installation of a chart without default queues.
  await bed.api.delete(`${maps}/yunikorn-defaults`);
  expect(await helm(bed, "upgrade", {})).toContain("keeps the built-in queues");
  await expect(defaults()).rejects.toThrow("404");
  const queues = "placementrules: [{ name: provided }]";
  expect(await helm(bed, "upgrade", { queues })).toContain("open to every namespace");
});
