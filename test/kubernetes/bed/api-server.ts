import { execFile } from "node:child_process";
import { generateKeyPairSync, randomBytes } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { type Access, openApi } from "./api.js";
import { findPorts, type Processes, waitFor } from "./processes.js";
import { getProgram, type Program } from "./programs.js";

/** Enables native PodGroups, which are off by default. */
export const podGroups = "--feature-gates=GenericWorkload=true";

/** `GANG_GATES=off` leaves all feature gates at their defaults. */
export async function hasGangGates(program: Program): Promise<boolean> {
  return process.env["GANG_GATES"] !== "off" && (await minorVersionOf(program)) >= 36;
}

/** The API version of native PodGroups. */
export async function podGroupVersion(): Promise<string> {
  return (await minorVersionOf("kube-apiserver")) > 36 ? "v1beta1" : "v1alpha2";
}

/** Starts etcd and the API server on free ports, and waits until they answer. */
export async function startApiServer(processes: Processes): Promise<Access> {
  const { folder } = processes;
  const store = await startEtcd(processes);
  const [port] = await findPorts(1);
  const url = `https://127.0.0.1:${port}`;
  const token = randomBytes(16).toString("hex");
  await writeFile(join(folder, "tokens.csv"), `${token},admin,admin,system:masters\n`);
  await writeAccountKeys(folder);
  const server = processes.start("kube-apiserver", await getProgram("kube-apiserver"), [
    `--etcd-servers=${store}`,
    "--bind-address=127.0.0.1",
    "--advertise-address=127.0.0.1",
    `--secure-port=${port}`,
    "--endpoint-reconciler-type=none",
    "--delete-collection-workers=16",
    "--service-cluster-ip-range=10.0.0.0/24",
    `--cert-dir=${join(folder, "certificates")}`,
    `--token-auth-file=${join(folder, "tokens.csv")}`,
    "--authorization-mode=RBAC",
    `--service-account-issuer=${url}`,
    `--service-account-key-file=${join(folder, "accounts.pub")}`,
    `--service-account-signing-key-file=${join(folder, "accounts.key")}`,
    // These need controllers that the test cluster does not run.
    "--disable-admission-plugins=ServiceAccount,TaintNodesByCondition,StorageObjectInUseProtection",
    ...(await podGroupArgs()),
  ]);
  const readAccess = async () => {
    const ca = await readFile(join(folder, "certificates", "apiserver.crt"), "utf8");
    return { url, token, ca };
  };
  await waitFor(processes, "kube-apiserver", server, async () => {
    const api = openApi(await readAccess());
    return (await api.get("/readyz").finally(api.close)) === "ok";
  });
  return readAccess();
}

/** Such as 36 for Kubernetes 1.36.2. */
export async function minorVersionOf(program: Program): Promise<number> {
  const { stdout } = await promisify(execFile)(await getProgram(program), ["--version"]);
  return Number(/v1\.(\d+)/.exec(stdout)?.[1]);
}

/** The API versions and feature gates for PodGroups differ between releases. */
async function podGroupArgs(): Promise<readonly string[]> {
  const minor = await minorVersionOf("kube-apiserver");
  if (!(await hasGangGates("kube-apiserver"))) return [];
  const gates = `${podGroups},TopologyAwareWorkloadScheduling=true`;
  return minor === 36
    ? [
        "--runtime-config=scheduling.k8s.io/v1alpha2=true",
        `${gates},GangScheduling=true,WorkloadAwarePreemption=true`,
      ]
    : [
        "--runtime-config=scheduling.k8s.io/v1beta1=true,scheduling.k8s.io/v1alpha3=true",
        `${gates},CompositePodGroup=true,WorkloadWithJob=true`,
      ];
}

async function startEtcd(processes: Processes): Promise<string> {
  const ports = await findPorts(2);
  const [clients, peers] = ports.map((port) => `http://127.0.0.1:${port}`);
  const etcd = processes.start("etcd", await getProgram("etcd"), [
    "--unsafe-no-fsync",
    `--data-dir=${join(processes.folder, "etcd")}`,
    `--listen-client-urls=${clients}`,
    `--advertise-client-urls=${clients}`,
    `--listen-peer-urls=${peers}`,
    `--initial-advertise-peer-urls=${peers}`,
    `--initial-cluster=default=${peers}`,
  ]);
  await waitFor(processes, "etcd", etcd, async () => (await fetch(`${clients}/health`)).ok);
  return `${clients}`;
}

async function writeAccountKeys(folder: string): Promise<void> {
  const { publicKey, privateKey } = generateKeyPairSync("rsa", {
    modulusLength: 2048,
    publicKeyEncoding: { type: "spki", format: "pem" },
    privateKeyEncoding: { type: "pkcs8", format: "pem" },
  });
  await writeFile(join(folder, "accounts.pub"), publicKey);
  await writeFile(join(folder, "accounts.key"), privateKey, { mode: 0o600 });
}

/** Writes a file for clients. It is JSON, which every reader of YAML takes. */
export async function writeKubeconfig(file: string, { url, ca, token }: Access): Promise<string> {
  const name = "ganger-bed";
  const certificate = Buffer.from(ca).toString("base64");
  const config = {
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name, cluster: { server: url, "certificate-authority-data": certificate } }],
    users: [{ name, user: { token } }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    "current-context": name,
  };
  await writeFile(file, `${JSON.stringify(config, null, 2)}\n`, { mode: 0o600 });
  return file;
}
