import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ScaleUps } from "../../../src/kubernetes/reconcile/scale-up/scale-ups.js";
import type { Json } from "../bed/api.js";
import { create } from "../bed/apply.js";
import { type Bed, startBed } from "../bed/start-bed.js";
import { until } from "../bed/until.js";
import { manifests } from "../support/installed-cluster.js";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  annotated,
  driver,
  foreign,
  inGang,
  inNamespace,
  labelled,
  lastingJob,
  merge,
  namespaceWith,
  nodes,
  object,
  pod,
  pods,
  runningOn,
  tenantLabel,
  yunikorn,
} from "../support/objects.js";
import { planScaleUps } from "../support/scale-ups.js";

const key = `${yunikorn}/user.info`;
const naming = (user: string, ...groups: string[]) =>
  annotated({ [key]: JSON.stringify({ user, groups }) });
const controller = "system:serviceaccount:kube-system:job-controller";
let bed: Bed;

/** An object as admission would store it. */
async function admit(manifest: Json, user = "ada", group = "lab"): Promise<Json> {
  const file = join(bed.folder, "manifest.json");
  writeFileSync(file, JSON.stringify(manifest));
  const as = [`--as=${user}`, `--as-group=${group}`, "--as-group=system:masters"];
  return JSON.parse(
    await bed.kubectl(
      ...as,
      "create",
      "--dry-run=server",
      "--validate=false",
      "-ojson",
      "-f",
      file,
    ),
  );
}

beforeAll(async () => {
  bed = await startBed();
  await create(
    bed,
    pod("old", foreign, naming("bob"), runningOn("a1")),
    lastingJob("old", 1, naming("bob")),
  );
  const copy = join(bed.folder, "manifests");
  cpSync(manifests, copy, { recursive: true });
  const settings = readFileSync(join(copy, "kustomization.yaml"), "utf8")
    .replace("# - route-policy", "- route-policy")
    .replace("schedulerNames=ganger", "schedulerNames=batch,ganger");
  writeFileSync(join(copy, "kustomization.yaml"), settings);
  await bed.kubectl("apply", "-k", copy);
  await bed.api.patch("/api/v1/namespaces/default", tenantLabel());
  await until(() => expect(admit(pod("p", runningOn("a1")))).rejects.toThrow("spec.nodeName"));
  await until(() => expect(admit(pod("p", naming("bob")))).rejects.toThrow("requesting user"));
  await until(() => admit(pod("p", foreign)), 20_000);
});
afterAll(() => bed?.stop());

test.each([
  ["default", undefined, "batch", "default-scheduler"],
  ["default", "volcano", "batch", "volcano"],
  ["default", "ganger", "ganger", undefined],
  ["kube-system", "volcano", "volcano", undefined],
])("in %s, a pod for %s goes to %s", async (namespace, schedulerName, ...expected) => {
  const { spec, metadata } = await admit(
    pod("p", inNamespace(namespace), { spec: { schedulerName } }),
  );
  expect([spec.schedulerName, metadata.annotations?.["ganger/original-scheduler"]]).toEqual(
    expected,
  );
});

test.each([
  ["ada", naming("ada", "lab"), key],
  ["notebooks", naming("bob"), "ganger/unverified-user"],
  [controller, naming("bob"), "ganger/unverified-user"],
  [controller, naming("bob", controller), "ganger/unverified-user"],
])("if %s creates a pod with %j, the user is in %s", async (creator, info, expected) => {
  const { metadata } = await admit(pod("p", foreign, info), creator);
  expect(Object.keys(metadata.annotations)).toEqual(["ganger/original-scheduler", expected]);
});

test("a user that stays on a routed pod is verified", async () => {
  for (const info of [naming("ada", "admins"), naming("bob", "ada")])
    await expect(admit(pod("p", foreign, info))).rejects.toThrow("requesting user");
});

test("objects from before the move can be edited, except for the queue of a bound pod", async () => {
  for (const kind of ["pod", "job"]) await bed.kubectl("label", kind, "old", "note=x");
  await expect(bed.kubectl("label", "pod", "old", "queue=other")).rejects.toThrow(
    "cannot be changed",
  );
});

test("only a kubelet may create a mirror pod", async () => {
  const mirror = pod(
    "p",
    foreign,
    runningOn("a1"),
    annotated({ "kubernetes.io/config.mirror": "x" }),
  );
  const { spec } = await admit(mirror, "system:node:a1", "system:nodes");
  expect(spec.schedulerName).toBe("default-scheduler");
  await expect(admit(mirror)).rejects.toThrow("ganger-tenant");
});

test("the pods that ganger invents pass its policies and the restricted standard", async () => {
  const restricted = labelled({ "pod-security.kubernetes.io/enforce": "restricted" });
  await create(bed, namespaceWith("strict", {}, tenantLabel(), restricted));
  const work = [...nodes("a1"), driver("spark", 1), ...pods("g", 2, inGang("g", 2))];
  const { shim, objects } = new ObjectCluster(work, { autoscaling: {} }).wait(3000);
  shim.book.canScaleUp = true;
  const [{ template }] = planScaleUps(shim, new ScaleUps(shim, 60_000)).buffers;
  const placeholder = [...objects.values()].find(({ metadata }) => metadata.ownerReferences);
  for (const [manifest, creator] of [
    [object("v1", "Pod", "p", template), "autoscaler"],
    [placeholder, "system:serviceaccount:ganger:ganger"],
  ])
    expect((await admit(merge(manifest, inNamespace("strict")), creator)).spec.schedulerName).toBe(
      "ganger",
    );
});
