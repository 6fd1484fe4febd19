import { invariant } from "../../core/base/fail.js";
import { optional } from "../../core/base/optional.js";
import { decodeConfig, defaultConfig, type SchedulerConfig } from "../../protocol/config/index.js";
import { levelsOf, withTopologyLevels } from "../domains.js";
import { roomOf } from "../fit.js";
import { mainResource } from "../main-resource.js";
import { defaultSettings, type SimulationSettings } from "../settings.js";
import type { Job, Workload } from "../workload.js";
import type { WorkloadRead } from "../workload-read.js";
import { autoscalerOf, expandNodes, largestCluster, refuseCluster, typesIn } from "./cluster.js";
import { decodeYaml } from "./decode-yaml.js";
import { Directory } from "./directory.js";
import { excessIn } from "./excess.js";
import { expandFaults } from "./faults.js";
import { expandJobs } from "./jobs.js";
import { type Scenario, scenarioSchema } from "./schema.js";
import type { Fault } from "./text.js";

/** How a scenario is read. */
export interface ReadOptions {
  /** Of all that is drawn; it wins over that of the scenario. Equal seeds give equal workloads. */
  readonly seed?: number | undefined;
}

/** Each entry of the applications is held against each kind of node. */
const mostKinds = 1000;

const mainKeys = "nodes and applications";

/** Reads a scenario (YAML). Never throws. */
export function readScenario(text: string, options: ReadOptions = {}): WorkloadRead {
  const decoded = decodeYaml(text, scenarioSchema, mainKeys);
  if (!decoded.ok) return decoded;
  const settings = { ...settingsOf(decoded.value), ...optional("seed", options.seed) };
  const workload = workloadOf(decoded.value, settings.seed ?? defaultSettings.seed);
  if ("message" in workload) return decoded.refuse(workload);
  return { ok: true, workload, settings };
}

function workloadOf(scenario: Scenario, seed: number): Workload | Fault {
  const excess = excessIn(scenario);
  if (excess !== undefined) return excess;
  const nodeNames = new Directory(scenario.nodes);
  const jobNames = new Directory(scenario.applications);
  const twin = nodeNames.findTwin("nodes") ?? jobNames.findTwin("applications");
  if (twin !== undefined) return twin;

  const nodes = expandNodes(scenario, nodeNames);
  const misfit = refuseCluster(scenario, nodes);
  if (misfit !== undefined) return misfit;
  const faults = expandFaults(scenario, nodeNames);
  if ("message" in faults) return faults;
  const autoscaler = autoscalerOf(scenario);
  const room = roomOf(largestCluster(nodes, autoscaler));
  if (room.kinds.length > mostKinds) {
    const message = `have more than ${mostKinds} different capacities, which no cluster has`;
    return { path: ["nodes"], message };
  }
  const jobs = expandJobs(scenario, { names: jobNames, room, seed });
  if ("message" in jobs) return jobs;
  return {
    name: scenario.name ?? "a scenario",
    config: withTopologyLevels(scenario.queues ?? defaultQueues(jobs), levelsOf(scenario.nodes)),
    nodes,
    jobs,
    resource: scenario.resource ?? mainResource(typesIn(scenario)),
    ...optional("faults", scenario.faults && faults),
    ...optional("autoscaler", autoscaler),
    ...optional("devices", scenario.devices),
  };
}

/** A job goes to the queue of its namespace, else to the one it names, else to `root.default`. */
function defaultQueues(jobs: readonly Job[]): SchedulerConfig {
  if (jobs.every(({ tags }) => tags?.["namespace"] !== undefined)) return defaultConfig();
  const placementrules = [
    { name: "tag", value: "namespace", create: true },
    { name: "provided", create: true },
    { name: "fixed", value: "root.default", create: true },
  ];
  const queues = [{ name: "root", submitacl: "*" }];
  const decoded = decodeConfig({ partitions: [{ name: "default", placementrules, queues }] });
  invariant(decoded.ok, "the default queues are valid");
  return decoded.config;
}

function settingsOf(scenario: Scenario): Partial<SimulationSettings> {
  const { placeholderTimeout, ...plain } = scenario.settings ?? {};
  const given = { ...plain, placeholderTimeoutMs: placeholderTimeout };
  return Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
}
