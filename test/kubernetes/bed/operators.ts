import type { ChildProcess } from "node:child_process";
import { copyFile, mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { loadAll } from "js-yaml";
import { type Json, openApi } from "./api.js";
import { crd, create } from "./apply.js";
import { findPorts, waitFor } from "./processes.js";
import { getSources } from "./programs.js";
import type { Bed } from "./start-bed.js";
import { startIsolated } from "./start-isolated.js";

/** The folders with CRDs, by Go module. */
const crdFolders = {
  "github.com/ray-project/kuberay/ray-operator": "config/crd/bases",
  "sigs.k8s.io/jobset": "config/components/crd/bases",
  "sigs.k8s.io/lws": "config/crd/bases",
  "sigs.k8s.io/scheduler-plugins": "config/crd/bases",
};

/** An operator that serves admission webhooks and reads a configuration file. */
interface WebhookOperator {
  readonly program: "jobset" | "lws";
  /** The kustomization with its webhook configurations, in the module `sigs.k8s.io/PROGRAM`. */
  readonly webhooks: string;
  readonly configuration: Json;
}

const jobSet: WebhookOperator = {
  program: "jobset",
  webhooks: "config/components/webhook",
  configuration: { apiVersion: "config.jobset.x-k8s.io/v1alpha1" },
};

const leaderWorkerSet: WebhookOperator = {
  program: "lws",
  webhooks: "config/webhook",
  configuration: { apiVersion: "config.lws.x-k8s.io/v1alpha1" },
};

/**
 * Installs the CRDs of KubeRay, JobSet, LeaderWorkerSet and the PodGroups that they write, and
 * starts JobSet and LeaderWorkerSet. The bed needs `hasControllers`.
 *
 * @param declaresGangs  whether LeaderWorkerSet creates Volcano's PodGroups
 */
export async function installOperators(bed: Bed, declaresGangs = true): Promise<void> {
  // Volcano's Go module has no CRDs.
  await create(bed, crd("scheduling.volcano.sh/v1beta1", "PodGroup", { status: {} }));
  for (const [goModule, folder] of Object.entries(crdFolders)) {
    await bed.kubectl("create", "-f", join(await getSources("operators", goModule), folder));
  }
  await bed.kubectl("wait", "--for=condition=Established", "--timeout=3m", "crd", "--all");
  await startWithWebhooks(bed, jobSet);
  const gangs = declaresGangs && { gangSchedulingManagement: { schedulerProvider: "volcano" } };
  const configuration = { ...leaderWorkerSet.configuration, ...gangs };
  await startWithWebhooks(bed, { ...leaderWorkerSet, configuration });
}

/**
 * Starts KubeRay, after `installOperators`.
 *
 * @param batchScheduler  the format of its gangs, which also sets the pods' `schedulerName`
 */
export function startKubeRay(
  bed: Bed,
  batchScheduler: string,
  ...args: string[]
): Promise<ChildProcess> {
  return bed.startProgram("kuberay", [
    "--metrics-addr=0",
    "--health-probe-bind-address=0",
    "--enable-leader-election=false",
    // Otherwise a RayJob calls its head by a cluster DNS name.
    "--use-kubernetes-proxy",
    `--batch-scheduler=${batchScheduler}`,
    ...args,
  ]);
}

/** Installs and starts the MPI operator with this `--gang-scheduling`, after `installOperators`. */
export async function startMpiOperator(bed: Bed, gangScheduling = "ganger"): Promise<void> {
  const sources = await getSources("mpi", "github.com/kubeflow/mpi-operator");
  await bed.kubectl("create", "-f", join(sources, "manifests/base/kubeflow.org_mpijobs.yaml"));
  await bed.kubectl("wait", "--for=condition=Established", "--timeout=3m", "crd", "--all");
  const args = [`--gang-scheduling=${gangScheduling}`, "--lock-namespace=default"];
  const child = await startIsolated(bed, "mpi-operator", args);
  const lease = "/apis/coordination.k8s.io/v1/namespaces/default/leases/mpi-operator";
  await waitFor(bed, "mpi-operator", child, async () => Boolean(await bed.api.get(lease)));
}

async function startWithWebhooks(bed: Bed, operator: WebhookOperator): Promise<void> {
  const { program } = operator;
  const [port] = await findPorts(1);
  // The API server's own certificate is valid for the loopback address.
  const certDir = join(bed.folder, program);
  await mkdir(certDir);
  for (const type of ["crt", "key"]) {
    await copyFile(join(bed.folder, `certificates/apiserver.${type}`), `${certDir}/tls.${type}`);
  }
  const file = join(certDir, "configuration.json");
  const configuration = {
    kind: "Configuration",
    webhook: { host: "127.0.0.1", port, certDir },
    metrics: { bindAddress: "0" },
    health: { healthProbeBindAddress: "0" },
    leaderElection: { leaderElect: false },
    internalCertManagement: { enable: false },
    ...operator.configuration,
  };
  await writeFile(file, JSON.stringify(configuration));
  const child = await bed.startProgram(program, [`--config=${file}`]);
  const url = `https://127.0.0.1:${port}`;
  const configurations = await readWebhooks(bed, operator);
  const webhooks: Json[] = configurations.flatMap((each) => each.webhooks);
  const paths: string[] = webhooks.map(({ clientConfig }) => clientConfig.service.path);
  const client = openApi({ url, ca: bed.ca, token: "" });
  await waitFor(bed, program, child, async () => {
    // A webhook answers an empty review, but only once its handler is registered.
    await Promise.all(paths.map((path) => client.post(path, {})));
    return true;
  }).finally(client.close);
  const caBundle = Buffer.from(bed.ca).toString("base64");
  for (const webhook of webhooks) {
    webhook.clientConfig = { url: url + webhook.clientConfig.service.path, caBundle };
  }
  await create(bed, ...configurations.map((each) => ({ ...each, metadata: { name: program } })));
}

async function readWebhooks(bed: Bed, { program, webhooks }: WebhookOperator): Promise<Json[]> {
  const sources = await getSources("operators", `sigs.k8s.io/${program}`);
  const objects: Json[] = loadAll(await bed.kubectl("kustomize", join(sources, webhooks)));
  return objects.filter(({ kind }) => kind.endsWith("WebhookConfiguration"));
}
