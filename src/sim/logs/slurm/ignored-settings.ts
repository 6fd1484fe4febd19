import type { ConfEntry } from "./conf-entries.js";
import { countGpus, findGpuType } from "./tres.js";

/** Matches any value except those that turn a setting off. */
const enabled = /^(?!(?:|0|-1|no|off|(?:\w+\/)?none|unlimited|infinite|n\/a|\(null\))$)/i;

const factors = "Assoc Fairshare JobSize Partition QOS TRES".split(" ");

/**
 * The settings that change Slurm's schedule but not the simulation: what the simulation does
 * instead, the keys, and the values that matter. Settings that only admit or size a job, such as
 * `MaxNodes`, `DefMemPerCPU` or `OverSubscribe=EXCLUSIVE`, already show in the log.
 */
const ignored: readonly (readonly [instead: string, keys: Readonly<Record<string, RegExp>>])[] = [
  [
    "jobs never share a CPU",
    { OverSubscribe: /^(?:yes|force)(?!:1$)/i, Shared: /^(?:yes|force)(?!:1$)/i },
  ],
  [
    "jobs of a tier run in submission order, unless you add --columns priority=Priority",
    {
      PriorityType: /multifactor/i,
      PrioritySiteFactorPlugin: enabled,
      ...Object.fromEntries(factors.map((name) => [`PriorityWeight${name}`, enabled])),
    },
  ],
  ["no job is preempted or suspended", { PreemptType: enabled, PreemptMode: enabled }],
  [
    "no limits apply, unless you set them with --queues",
    {
      AccountingStorageEnforce: /limits|qos|safe|all/i,
      QOS: enabled,
      MaxCPUsPerNode: enabled,
      MaxCPUsPerSocket: enabled,
      Licenses: enabled,
    },
  ],
  [
    "all pending jobs are considered for backfill after every event",
    {
      SchedulerType: /builtin|hold/i,
      // Intervals below 100 s shift starts only slightly.
      SchedulerParameters:
        /(?:^|,)(?!(?:bf_interval|bf_resolution|sched_interval|batch_sched_delay)=\d\d?(?:,|$))\w/i,
    },
  ],
  [
    "jobs are packed onto any nodes of their partition",
    {
      LLN: enabled,
      SelectType: /linear/i,
      SelectTypeParameters: /LLN|Pack_Nodes|Socket|CR_Memory/i,
      ExclusiveUser: enabled,
      ExclusiveTopo: enabled,
      MCSPlugin: enabled,
      TopologyPlugin: /tree|block|torus/i,
    },
  ],
  ["nodes are ready at once", { SuspendTime: enabled, CompleteWait: enabled }],
  ["GPUs are the only generic resource", { GresTypes: /(?:^|,)(?!gpu(?:,|$))\w/i }],
];

/** Names the settings of a slurm.conf that would change the schedule and are not simulated. */
export function warnOfIgnoredSettings(entries: readonly ConfEntry[]): string[] {
  const found = ignored.map(([instead, keys]): Finding => {
    const set = Object.entries(keys).filter(([key, matters]) =>
      entries.some(({ values }) => matters.test(values.get(key.toLowerCase()) ?? "")),
    );
    return [set.map(([key]) => key).join(", "), instead];
  });
  return [...found, ...nodeAndPartitionFindings(entries)]
    .filter(([keys]) => keys !== "")
    .map(([keys, instead]) => `not simulated: ${keys}; ${instead}`);
}

type Finding = readonly [keys: string, instead: string];

/**
 * Finds the ignored settings of nodes and partitions. Weights, features and GPU types matter only
 * if the nodes differ in them.
 */
function nodeAndPartitionFindings(entries: readonly ConfEntry[]): Finding[] {
  const nodes = entries.filter(({ kind }) => kind === "nodename").map(({ values }) => values);
  const differ = (read: (node: ConfEntry["values"]) => string | readonly string[]): boolean =>
    new Set(nodes.flatMap(read)).size > 1;
  const findings: Finding[] = [];
  if (differ((node) => node.get("weight") ?? "1"))
    findings.push(["Weight", "nodes of low weight do not fill first"]);
  if (
    differ(
      (node) => node.get("features") ?? node.get("feature") ?? node.get("availablefeatures") ?? "",
    )
  ) {
    findings.push(["Features", "a job's --constraint does not restrict its nodes"]);
  }
  const isUntyped = (gres = ""): boolean => countGpus(gres) > 0 && !findGpuType(gres);
  if (
    nodes.some((node) => isUntyped(node.get("gres"))) &&
    differ((node) => node.get("gres")?.match(/\bgpu:[^:,(]+(?=:\d)/gi) ?? [])
  ) {
    findings.push([
      "GPU types in Gres",
      "a job can use any GPU of a partition with a node of several types or none",
    ]);
  }
  if (
    entries.some(
      ({ kind, values }) =>
        kind === "partitionname" && /down|inactive/i.test(values.get("state") ?? ""),
    )
  ) {
    findings.push(["the State of partitions", "all of them run jobs"]);
  }
  const isShared = nodes.some((node) => node.get("partitions")?.includes(","));
  if (isShared && !entries.some(({ kind }) => kind === "partitionname")) {
    findings.push([
      "PriorityTier and other partition settings",
      "a list of nodes lacks them, so pass slurm.conf",
    ]);
  }
  return findings;
}
