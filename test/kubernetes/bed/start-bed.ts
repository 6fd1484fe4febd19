import { type ChildProcess, execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { type Access, type Api, openApi } from "./api.js";
import { hasGangGates, podGroups, startApiServer, writeKubeconfig } from "./api-server.js";
import { openProcesses, type Processes } from "./processes.js";
import { getProgram, type Program } from "./programs.js";
import { writeStages } from "./stages.js";

/** A cluster with a real API server, whose nodes and pods are simulated. */
export interface Bed extends Access, Pick<Processes, "whilePaused"> {
  /** A file for clients: its user may do everything. */
  readonly kubeconfig: string;
  /** The same user at once. */
  readonly api: Api;
  addNodes(count: number, shape?: NodeShape): Promise<void>;
  /** A file for clients that have the rights of a service account alone. It must exist. */
  kubeconfigOf(namespace: string, serviceAccount: string): Promise<string>;
  /** Runs kubectl as an administrator, and returns its output. */
  kubectl(...args: string[]): Promise<string>;
  /** Starts a program that ends with the bed at the latest; it logs to `NAME.log` in the folder. */
  start(name: string, program: string, args: readonly string[]): ChildProcess;
  /** Starts a Kubernetes program with the administrator's kubeconfig. */
  startProgram(program: Program, args: readonly string[]): Promise<ChildProcess>;
  readonly folder: string;
  stop(): Promise<void>;
}

/** What a node offers, as Kubernetes writes it. */
export interface NodeShape {
  /** The nodes of a bed are called `NAME-0`, `NAME-1`, ... (default: `node`). */
  readonly name?: string;
  readonly cpu?: number | string;
  readonly memory?: string;
  readonly pods?: number;
  readonly labels?: Readonly<Record<string, string>>;
  readonly taints?: readonly { key: string; value?: string; effect: string }[];
}

/** Parts that a bed can do without. */
export interface BedOptions {
  /** The default scheduler of Kubernetes, for pods that name no other one. */
  readonly hasScheduler?: boolean;
  /** Those that make the pods of Jobs and Deployments, and delete what lost its owner. */
  readonly hasControllers?: boolean;
  /** Whether Jobs get a native PodGroup: indexed ones in 1.36, and later all. Default: true. */
  readonly hasJobPodGroups?: boolean;
}

/** Starts a cluster on loopback in a fresh folder. Builds its programs first if they never were. */
export async function startBed(options: BedOptions = {}): Promise<Bed> {
  const processes = await openProcesses();
  try {
    const access = await startApiServer(processes);
    const kubeconfig = await writeKubeconfig(join(processes.folder, "kubeconfig"), access);
    const bed = makeBed(processes, access, kubeconfig);
    await bed.startProgram("kwok", [
      "--v=WARN",
      "--manage-all-nodes",
      `--config=${await writeStages(bed.folder)}`,
    ]);
    if (options.hasScheduler) await bed.startProgram("kube-scheduler", schedulerArgs);
    if (options.hasControllers)
      await bed.startProgram("kube-controller-manager", await controllerArgs(options));
    return bed;
  } catch (error) {
    await processes.stop();
    throw error;
  }
}

/** Lifts the client rate limit of kube-scheduler, which is 50 requests a second by default. */
export const schedulerArgs = [
  "--leader-elect=false",
  "--secure-port=0",
  "--kube-api-qps=5000",
  "--kube-api-burst=5000",
];

const controllers = [
  "job",
  "replicaset",
  "deployment",
  "daemonset",
  "statefulset",
  "resourcequota",
  "namespace",
  "garbage-collector",
  "taint-eviction",
  "persistentvolume-binder",
  "ephemeral-volume",
  "resourceclaim",
  "clusterrole-aggregation",
];

async function controllerArgs({ hasJobPodGroups = true }: BedOptions): Promise<string[]> {
  const hasPodGroups = await hasGangGates("kube-controller-manager");
  const names = [...controllers, ...(hasPodGroups ? ["podgroup-protection"] : [])];
  return [
    ...schedulerArgs,
    `--controllers=${names.map((name) => `${name}-controller`).join(",")}`,
    ...(hasPodGroups ? [`${podGroups},WorkloadWithJob=${hasJobPodGroups}`] : []),
  ];
}

function makeBed(processes: Processes, access: Access, kubeconfig: string): Bed {
  const api = openApi(access);
  const { folder, start, whilePaused } = processes;
  let nodes = 0;
  return {
    ...access,
    folder,
    kubeconfig,
    api,
    start,
    whilePaused,
    async startProgram(program, args) {
      const all = [`--kubeconfig=${kubeconfig}`, ...args];
      return start(program, await getProgram(program), all);
    },
    async addNodes(count, shape) {
      const numbers = Array.from({ length: count }, () => nodes++);
      await Promise.all(numbers.map((number) => addNode(api, number, shape)));
    },
    async kubeconfigOf(namespace, serviceAccount) {
      const account = `/api/v1/namespaces/${namespace}/serviceaccounts/${serviceAccount}`;
      const answer = await api.post(`${account}/token`, { spec: { expirationSeconds: 86_400 } });
      const file = join(folder, `kubeconfig-${namespace}-${serviceAccount}`);
      return writeKubeconfig(file, { ...access, token: answer.status.token });
    },
    async kubectl(...args) {
      const kubectl = await getProgram("kubectl");
      const all = [`--kubeconfig=${kubeconfig}`, ...args];
      return (await promisify(execFile)(kubectl, all)).stdout;
    },
    async stop() {
      api.close();
      await processes.stop();
    },
  };
}

async function addNode(api: Api, number: number, shape: NodeShape = {}): Promise<void> {
  const { cpu = 32, memory = "128Gi", pods = 110, labels, taints } = shape;
  const name = `${shape.name ?? "node"}-${number}`;
  const offer = { cpu: String(cpu), memory, pods: String(pods) };
  await api.post("/api/v1/nodes", {
    metadata: { name, labels: { "kubernetes.io/hostname": name, ...labels } },
    spec: { taints },
    status: { capacity: offer, allocatable: offer },
  });
}
