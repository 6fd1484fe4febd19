import { once } from "node:events";
import { copyFile } from "node:fs/promises";
import { parseArgs } from "node:util";
import { installOperators, startKubeRay } from "./operators.js";
import { buildPrograms, getProgram } from "./programs.js";
import { startBed } from "./start-bed.js";

const usage = `Starts a Kubernetes cluster with simulated nodes on this machine, until Ctrl-C.

npm run bed:kubernetes -- [options]
  --nodes N           how many nodes (default 10)
  --cpu N             cores of a node (default 32)
  --memory SIZE       memory of a node (default 128Gi)
  --scheduler         with the default scheduler of Kubernetes too
  --operators MODE    with JobSet, LeaderWorkerSet, and KubeRay with --batch-scheduler=MODE
  --kubeconfig FILE   write the file for clients there
  --build             only build the cluster's programs
  --add-ons           with --build: also the operators and Karpenter
  --check             build them, check that the cluster starts, and say in one line why not
`;

/** Runs `npm run bed:kubernetes`. */
export async function main(args: string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: {
      nodes: { type: "string", default: "10" },
      cpu: { type: "string", default: "32" },
      memory: { type: "string", default: "128Gi" },
      scheduler: { type: "boolean", default: false },
      operators: { type: "string" },
      kubeconfig: { type: "string" },
      build: { type: "boolean", default: false },
      "add-ons": { type: "boolean", default: false },
      check: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) return console.log(usage);
  if (values.build) return buildPrograms(values["add-ons"]);
  if (values.check) return check();
  const bed = await startBed({
    hasScheduler: values.scheduler,
    hasControllers: true,
    hasJobPodGroups: values.operators === undefined,
  });
  try {
    await bed.addNodes(Number(values.nodes), { cpu: values.cpu, memory: values.memory });
    if (values.operators !== undefined) {
      await installOperators(bed);
      await startKubeRay(bed, values.operators);
    }
    if (values.kubeconfig !== undefined) await copyFile(bed.kubeconfig, values.kubeconfig);
    console.log(`Kubernetes with ${values.nodes} simulated nodes runs until Ctrl-C. To use it:

  export KUBECONFIG=${values.kubeconfig ?? bed.kubeconfig}
  alias kubectl=${await getProgram("kubectl")}

Logs of its programs: ${bed.folder}`);
    await Promise.race([once(process, "SIGINT"), once(process, "SIGTERM")]);
  } finally {
    await bed.stop();
  }
}

async function check(): Promise<void> {
  try {
    await buildPrograms(false);
    const bed = await startBed({ hasControllers: true, hasScheduler: true });
    await bed.kubectl("version").finally(bed.stop);
  } catch (error) {
    console.log(String(error).trim().split("\n").at(-1));
    process.exitCode = 1;
  }
}
