import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { crd, create } from "../bed/apply.js";
import { until } from "../bed/until.js";
import { InstalledCluster } from "../support/installed-cluster.js";
import {
  annotated,
  container,
  foreign,
  labelled,
  lastingJob,
  merge,
  object,
  pod,
  yunikorn,
} from "../support/objects.js";

const cluster = new InstalledCluster();
const key = `${yunikorn}/user.info`;
const naming = (info: string) => annotated({ [key]: info });
const asBob = naming('{"user":"bob"}');
const denial = /must name the requesting user/;

async function submit(manifest: Json, user = "ada"): Promise<string> {
  const file = join(cluster.bed.folder, "manifest.json");
  await writeFile(file, JSON.stringify(manifest));
  return cluster.bed.kubectl(
    `--as=${user}`,
    "--as-group=lab",
    "--as-group=ml",
    "create",
    "--dry-run=server",
    "-f",
    file,
  );
}

beforeAll(async () => {
  await cluster.bed.kubectl(
    "create",
    "rolebinding",
    "lab",
    "--clusterrole=cluster-admin",
    "--group=lab",
  );
  await until(() => expect(submit(pod("p", asBob))).rejects.toThrow(denial));
});

test.each([
  '{"user":"ada"}',
  '{"user":"nobody"}',
  '{"user":"ada","groups":[]}',
  '{ "user": "ada", "groups": ["ml", "lab"] }\n',
  '{"groups":["lab"],"user":"ada"}',
])("ada may write %j", async (info) =>
  expect(await submit(pod("p", naming(info)))).toContain("created"),
);

test.each([
  '{"user":"ada","groups":["lab","admins"]}',
  '{"user":"nobody","groups":["admins"]}',
  '{"user":"lab","groups":["ada"]}',
  '{"groups":["lab"],"user":"bob"}',
  '{"user":"ada","user":"bob"}',
  '{"user":"ada","\\u0075ser":"bob"}',
  "ada",
])("ada may not write %j", (info) =>
  expect(submit(pod("p", naming(info)))).rejects.toThrow(denial),
);

test("templates are checked, so that their controllers can be trusted", async () => {
  const jobOf = (info: Json) => ({
    spec: {
      template: merge(container(0), info, {
        spec: { restartPolicy: "Never", schedulerName: "ganger" },
      }),
    },
  });
  await expect(submit(object("batch/v1", "Job", "j", jobOf(asBob)))).rejects.toThrow(denial);
  const cron = { spec: { schedule: "@daily", jobTemplate: jobOf(asBob) } };
  await expect(submit(object("batch/v1", "CronJob", "j", cron))).rejects.toThrow(denial);
  expect(await submit(object("batch/v1", "Job", "j", jobOf({})))).toContain("created");
  expect(
    await submit(pod("p", asBob), "system:serviceaccount:kube-system:job-controller"),
  ).toContain("created");
});

test.each([
  ["jobset.x-k8s.io/v1alpha2", "JobSet", "jobset-system:jobset-controller-manager"],
  ["leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", "lws-system:lws-controller-manager"],
])("each template of %s is checked, and its controller trusted", async (version, kind, account) => {
  await create(cluster.bed, crd(version, kind));
  const setOf = (...given: Json[]) => {
    const templates = given.map((each) => merge(each, { spec: { schedulerName: "ganger" } }));
    const [leaderTemplate, workerTemplate] = templates;
    const replicatedJobs = templates.map((template) => ({ template: { spec: { template } } }));
    const spec =
      kind === "JobSet"
        ? { replicatedJobs }
        : { leaderWorkerTemplate: { leaderTemplate, workerTemplate } };
    return object(version, kind, "s", { spec });
  };
  const asAda = naming('{"user":"ada"}');
  await until(() => expect(submit(setOf(asAda, asBob))).rejects.toThrow(denial));
  await expect(submit(setOf(asBob, container(0)))).rejects.toThrow(denial);
  expect(await submit(setOf(container(0), asAda))).toContain("created");
  expect(await submit(pod("p", asAda), `system:serviceaccount:${account}`)).toContain("created");
});

test("an update may keep the annotation of another user, but not change it", async () => {
  await cluster.add(pod("p", naming('{"user":"admin"}')));
  const annotate = (text: string) =>
    cluster.bed.kubectl("--as=ada", "--as-group=lab", "annotate", "--overwrite", "pod", "p", text);
  expect(await annotate("note=x")).toContain("annotated");
  await expect(annotate(`${key}={"user":"bob"}`)).rejects.toThrow(denial);
});

test("a bound pod cannot be moved to another application or queue", async () => {
  await cluster.add(pod("bound", { spec: { nodeName: "elsewhere" } }));
  const label = (text: string) =>
    cluster.bed.kubectl("label", "--dry-run=server", "--overwrite", "pod", "bound", text);
  await until(() => expect(label("queue=root.other")).rejects.toThrow(/cannot be changed/));
  await expect(label(`${yunikorn}/app-id=other`)).rejects.toThrow(/cannot be changed/);
  expect(await label("note=x")).toContain("labeled");
});

test.each([
  `${yunikorn}/task-group-name`,
  `${yunikorn}/task-groups`,
  `internal.${yunikorn}/placeholder`,
  "scheduling.volcano.sh/group-name",
  "kueue.x-k8s.io/pod-group-fast-admission",
  "leaderworkerset.sigs.k8s.io/exclusive-topology",
])("the annotation %s can be edited only until the pod is bound", async (name) => {
  const bound = { spec: { nodeName: "elsewhere" } };
  await cluster.add(pod("pending"), pod("without", bound));
  await cluster.add(pod("with", bound, annotated({ [name]: "true" })));
  const annotate = (target: string, text: string) =>
    cluster.bed.kubectl("annotate", "--dry-run=server", "--overwrite", "pod", target, text);
  const frozen = /cannot be changed/;
  await until(() => expect(annotate("without", `${name}=true`)).rejects.toThrow(frozen));
  await expect(annotate("with", `${name}=false`)).rejects.toThrow(frozen);
  await expect(annotate("with", `${name}-`)).rejects.toThrow(frozen);
  expect(await annotate("with", "note=x")).toContain("annotated");
  expect(await annotate("pending", `${name}=true`)).toContain("annotated");
});

test("the pods and templates of other schedulers are neither checked nor frozen", async () => {
  expect(await submit(pod("p", asBob, { spec: { schedulerName: "yunikorn" } }))).toContain(
    "created",
  );
  expect(await submit(lastingJob("j", 1, asBob))).toContain("created");
  await cluster.add(pod("bound", foreign, { spec: { nodeName: "elsewhere" } }));
  expect(await cluster.bed.kubectl("label", "pod", "bound", "queue=other")).toContain("labeled");
});

test("a template is checked when it turns to ganger", async () => {
  const [path, matchLabels] = ["/apis/apps/v1/namespaces/default/deployments", { app: "d" }];
  const template = merge(container(0), asBob, labelled(matchLabels));
  await cluster.bed.api.post(path, {
    metadata: { name: "d" },
    spec: { selector: { matchLabels }, template },
  });
  const patch = { spec: { template: { spec: { schedulerName: "ganger" } } } };
  await expect(cluster.bed.api.patch(`${path}/d`, patch)).rejects.toThrow(denial);
});
