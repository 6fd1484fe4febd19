import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { advance } from "../../../src/core/advance.js";
import type { Change } from "../../../src/kubernetes/cache/change.js";
import { findResource } from "../../../src/kubernetes/cache/resources.js";
import { Shim } from "../../../src/kubernetes/reconcile/shim.js";
import { toActions } from "../../../src/kubernetes/reconcile/to-actions.js";
import { toRequests } from "../../../src/kubernetes/reconcile/to-requests.js";
import { configureRequest, defaultConfig } from "../../../src/protocol/config/index.js";
import type { Json } from "../bed/api.js";
import {
  allocatedOn,
  bareNode,
  claimingPod,
  claimingPods,
  gpuClass,
  gpus,
  slice,
  withAttributes,
} from "../support/devices.js";
import {
  inPodGroup,
  merge,
  node,
  pod,
  podGroup,
  pods,
  queueFile,
  runningOn,
} from "../support/objects.js";

/** As the watch delivers it: parsed from text, so that no two objects share a string. */
function changeFor(given: Json): Change[] {
  const metadata = { namespace: "default", uid: given.metadata.name };
  const object = JSON.parse(JSON.stringify(merge({ metadata }, given)));
  const resource = findResource(object);
  return resource ? [resource.changed(object, resource.keyOf(object))] : [];
}

/** A GPU with as many attributes as NVIDIA's driver publishes. */
function gpuOf(nodeName: string, index: number): Json {
  const versions = { driverVersion: { version: "570.86.15" }, cuda: { version: "12.8.0" } };
  return merge(
    withAttributes({
      type: "gpu",
      uuid: `GPU-${nodeName.padStart(30, "0")}-${index}`,
      productName: "NVIDIA H100 80GB HBM3",
      brand: "Nvidia",
      architecture: "Hopper",
      pciBusID: `0000:${index}0:00.0`,
      "resource.kubernetes.io/pcieRoot": `pci0000:${index}0`,
    }),
    { attributes: versions, capacity: { memory: { value: "80Gi" } } },
  );
}

const eight = [0, 1, 2, 3, 4, 5, 6, 7];
const namesOf = (count: number): string[] => Array.from({ length: count }, (_, i) => `n${i}`);

function clusterOf(count: number, hasDevices: boolean): Shim {
  const settings = { schedulerName: "ganger", gatherMs: 0, startGate: "fit" } as const;
  const shim = new Shim(settings, defaultConfig());
  const changes = namesOf(count).flatMap((name) => {
    const devices = (): Json[] => eight.map((i) => gpuOf(name, i));
    return (hasDevices ? [bareNode(name), slice(name, devices())] : [node(name)]).flatMap(
      changeFor,
    );
  });
  const queues: Change = { kind: "queues", request: configureRequest(queueFile) };
  shim.react([queues, ...(hasDevices ? changeFor(gpuClass) : []), ...changes], 0);
  return shim;
}

function timed<Result>(task: () => Result): [Result, number] {
  const before = process.cpuUsage();
  const result = task();
  const { user, system } = process.cpuUsage(before);
  return [result, (user + system) / 1000];
}

/** The CPU time of the core's call that places the gang, and that of the whole reaction. */
function planGang(hasDevices: boolean, collect: () => void): readonly number[] {
  const shim = clusterOf(1000, hasDevices);
  const member = inPodGroup("train");
  const members = hasDevices ? claimingPods("w", 512, gpus(8), member) : pods("w", 512, member);
  const changes = [podGroup("train", 512), ...members].flatMap(changeFor);
  collect();
  const [requests, before] = timed(() => toRequests(shim.book, changes, 0));
  const [{ response }, core] = timed(() => advance(shim.state, { requests }, 0, shim.host));
  const [actions, after] = timed(() => toActions(shim.book, response.effects));
  if (actions.length !== 512) throw new Error(`${actions.length} of 512 members were placed`);
  return [core, before + core + after];
}

/** The megabytes that a shim keeps for 5,000 nodes, idle and then with a pod on each. */
function measureMemory(hasDevices: boolean, collect: () => void): readonly number[] {
  const heap = (): number => {
    collect();
    return process.memoryUsage().heapUsed / 2 ** 20;
  };
  const start = heap();
  const shim = clusterOf(5000, hasDevices);
  const idle = heap() - start;
  const all = eight.map((i) => `d${i}`);
  const running = (name: string): Json[] => {
    if (!hasDevices) return [pod(name, runningOn(name))];
    const [claim, own] = claimingPod(name, gpus(8), runningOn(name));
    return [merge(claim, allocatedOn(name, all, name)), own];
  };
  shim.react(namesOf(5000).flatMap(running).flatMap(changeFor), 0);
  const full = heap() - start;
  if (shim.book.pods.size !== 5000) throw new Error("pods are missing");
  return [idle, full];
}

/** Prints what devices cost beside plain GPUs, without an API server. */
export function measureDevices(runs: number): void {
  setFlagsFromString("--expose-gc");
  const collect: () => void = runInNewContext("gc");
  const print = (name: string, ...cells: readonly string[]): void =>
    console.log(name.padEnd(56) + cells.map((cell) => cell.padStart(12)).join(""));
  const both = <Row>(measure: (hasDevices: boolean, collect: () => void) => Row): Row[] =>
    [false, true].map((hasDevices) => measure(hasDevices, collect));
  // The first runs warm up the compiler.
  const samples = Array.from({ length: runs + 3 }, () => both(planGang)).slice(3);
  print("", "plain GPUs", "devices");
  for (const [i, name] of ["planning", "with the shim's work"].entries()) {
    const medians = [0, 1].map((side) => {
      const times = samples.map((sample) => sample[side]?.[i] ?? 0).sort((a, b) => a - b);
      return times[times.length >> 1] ?? 0;
    });
    print(`gang of 512 x 8 on 1,000 nodes, ${name}`, ...medians.map((ms) => `${ms.toFixed(1)} ms`));
  }
  const memory = both(measureMemory);
  for (const [i, name] of ["idle", "full"].entries())
    print(`heap for 5,000 nodes of 8, ${name}`, ...memory.map((mb) => `${mb[i]?.toFixed(0)} MB`));
}
