// Declares the subcommands and options of `ganger` with the library commander. `--help`, the parser
// and docs/reference/cli.md all derive from these declarations.
//
// No command has an action, and no option has a default here: arguments.ts checks the values and
// fills in the defaults that the texts mention. The commands of `ganger pool` are in
// pool/program.ts.

import { Command, Option } from "commander";
import { addPoolCommand } from "./pool/program.js";

const examples = `
Find out how other queues, nodes or settings would affect your jobs:
  ganger simulate --report run.html    simulate three days of a real GPU cluster
  ganger compare as-is add-nodes=2     would two more nodes help?
  ganger size --target p95=8h          how many nodes does that wait take?

Find out why a job is pending, from files exported into the current folder:
  kubectl get nodes -o yaml > nodes.yaml
  kubectl get pods,jobs --all-namespaces -o yaml > pods.yaml
  kubectl get configmap yunikorn-configs --namespace NAME -o yaml > queues.yaml
  ganger explain                       list the pending applications
  ganger explain my-job                show the reason and what would help
  ganger explain --job new-job.yaml    would this job start?

Output files:
  An output replaces a file only once it is complete. Without --force, it never replaces an input,
  or a non-empty file other than earlier output of the same kind. An interrupted --trace can leave
  a ganger-*.part file.

Exit codes:
  0  success
  1  a simulated job did not finish, a gang was partly placed under the start gate "fit",
     no size meets the target, validation or a test failed, or a replay differs from the recording
  2  invalid arguments, or a file that cannot be read or written`;

const workloads = `
Workloads:
  philly       three days of a GPU cluster: 1,391 jobs, 48 nodes with 8 GPUs each (default)
  knavigator   a burst of 53 gangs on 32 nodes
  FILE         a scenario, a job log (Slurm sacct, SWF, CSV) or Kubernetes manifests, optionally
               gzipped; the format is detected from the content`;

const settings = `
Settings (join several with +):
  as-is               no change
  start-gate=GATE     off, quota or fit
  sort=ORDER          job order within a queue: fifo, fair, due, small-first or large-first
  node-sort=POLICY    fair (emptiest node first) or binpacking
  profile=PROFILE     batch, classic or modern; "profile=" may be omitted
  queues=FILE         a queues.yaml; "queues=" may be omitted
  add-nodes=N         add N copies of the largest node; 2xNODE copies that node, 2xgpu=4 adds a type
  remove-nodes=N      remove the N largest nodes
  nodes=NODES         replace the cluster; written as for --nodes
  load=FACTOR         multiply the arrival rate, such as load=1.2
  quotas=shared       turn each queue's maximum into a guarantee, with borrowing and reclaim
  quotas=scaled       resize quotas and limits with the cluster, as in add-nodes=4+quotas=scaled
  quotas=observed     make each queue's recorded peak usage its maximum
  quotas=fixed        leave the queues as they are
  checkpoint=TIME     the run time between checkpoints, such as 1h, or none (default)
  topology=REQUEST    for every gang: none, required:LEVEL, preferred:LEVEL, or both with a comma

Brace expansion in the shell gives every combination:
  ganger compare start-gate={quota,fit}+sort={fifo,small-first,large-first}`;

const expectations = `
Example file (paths are relative to it):
  queues: queues.yaml
  nodes: nodes.yaml
  tests:
    - { submit: train.yaml, expect: waits, because: account-full }`;

const force = "let outputs replace any file, not only earlier output of the same kind";

const time =
  "an offset from the start (2h30m) or a timestamp (2026-01-31T08:30:00Z) (default: the end)";

/** Builds the tree of all commands. Each call returns a new one, because parsing changes it. */
export function createProgram(): Command {
  const program = new Command("ganger")
    .usage("<command> [options]")
    .description("Gang scheduling with hierarchical queues, quotas and preemption.")
    .option("--version", "print the version")
    .helpOption("-h, --help", "show help")
    .helpCommand(false)
    .configureHelp({ helpWidth: 100, subcommandTerm: (command) => command.name() })
    // commander neither prints an error nor exits. It throws, and the caller words the message.
    .configureOutput({ outputError: () => undefined })
    .exitOverride()
    .addHelpText("after", examples);
  addQueryCommands(program);
  addCheckCommands(program);
  addSimulationCommands(program);
  addSizeCommand(program);
  program
    .command("playground")
    .description("write an offline HTML page in which you edit a scenario and see why jobs wait")
    .option("--out <file>", "where to write the page (default: playground.html)")
    .option("--force", force);
  addRecordingCommands(program);
  addKubernetesCommand(program);
  addPoolCommand(program);
  return program;
}

/** The help of a command such as `pool jobs`, or the overview if there is none of that name. */
export function renderHelp(name: string | undefined): string {
  let command = createProgram();
  for (const word of name?.split(" ") ?? [])
    command = command.commands.find((each) => each.name() === word) ?? command;
  // Only `outputHelp` includes the texts of `addHelpText`, so its output is captured.
  const parts: string[] = [];
  command.configureOutput({ writeOut: (text) => parts.push(text) }).outputHelp();
  return parts.join("");
}

/** Adds the commands that answer a question about a cluster without changing it. */
function addQueryCommands(program: Command): void {
  const explain = program
    .command("explain")
    .description("explain why an application or pod is pending, and what would help")
    .argument("[application]", "an application or pod (default: list all that are pending)")
    .option("--job <file>", "instead of an application: check whether this manifest would start")
    .option(
      "--run-time <duration>",
      "run time of each pod for start times, instead of learned ones",
    )
    .option("--json", "print JSON");
  const whatIf = program
    .command("what-if")
    .description("show which applications a change would start, delay or preempt")
    .option("--for <duration>", "how long to simulate after the change (default: 1m)")
    .option("--json", "print JSON")
    .optionsGroup("Changes (at least one):")
    .option("--job <file>", "submit this manifest")
    .option("--end <application>", "end this application")
    .option("--new-queues <file>", "replace the queue configuration")
    .option("--add-nodes <node=n>", "add n copies of this node")
    .option("--remove-node <node>", "remove this node")
    .option("--window <node=from..to>", "close nodes, as in n1,n2=4h..6h or *=4h..,evict");
  const entitlement = program
    .command("entitlement")
    .description("show a queue's quota and usage, and what it lends or borrows")
    .argument("<queue>", "the queue's path")
    .option("--user <user>", "also list this user's limits")
    .option("--json", "print JSON");
  for (const command of [explain, whatIf, entitlement]) addSourceOptions(command);
}

function addSourceOptions(command: Command): void {
  command
    .optionsGroup("Cluster (exported files, a live cluster or a saved state):")
    .option("--nodes <file>", "output of kubectl get nodes -o yaml (default: nodes.yaml)")
    .option("--pods <file>", "output of kubectl get pods,jobs -A -o yaml (default: pods.yaml)")
    .option("--queues <file>", "a queues.yaml or its ConfigMap (default: queues.yaml)")
    .option("--scheduler-name <name>", "the pods' schedulerName; repeatable (default: detected)")
    .option("--shared-application-ids", "as for ganger kubernetes")
    .option("--kubeconfig <file>", "read a live cluster, without changing it")
    .option("--namespace <name>", "namespace of the queue ConfigMap (default: from the kubeconfig)")
    .option(
      "--state <file>",
      "read a store, snapshot, trace, recording or scenario, or a job log with --nodes",
    )
    .option("--at <time>", `with --state: ${time}`);
}

function addCheckCommands(program: Command): void {
  program
    .command("test")
    .description("check that jobs start, wait or are rejected as expected")
    .argument("<file>", "a YAML file of expectations")
    .option("--junit <file>", "write the results as JUnit XML")
    .option("--force", force)
    .option("--json", "print JSON")
    .addHelpText("after", expectations);
  program
    .command("validate")
    .description("check a queues.yaml or its ConfigMap, or import another scheduler's queues")
    .argument("<file...>", "the files to check")
    .option("--json", "print JSON")
    .option("--strict", "treat warnings as errors")
    .option("--print", "print the queues of Kueue, Volcano, KAI or sacctmgr as a queues.yaml")
    .addHelpText("after", '\nPrints "file:line:column code message". Warnings start with WARN_.');
}

function addSimulationCommands(program: Command): void {
  const out = new Option("--out <file>", "write a result for compare --from, and no summary");
  const simulate = program
    .command("simulate")
    .description("run a workload in simulated time and print a summary")
    .argument("[workload]", "a built-in workload or a file")
    .option("--json", "print JSON")
    .option("--report <file>", "write an HTML report")
    .option("--trace <file>", "write every request and effect as JSON Lines")
    .option("--csv <file>", "write one row per job, with the causes of its wait")
    .addOption(out.conflicts(["json", "trace", "report", "csv"]))
    .option("--exact", "with --out: do not perturb the workload (seed 1 never does)")
    .option("--force", force)
    .addHelpText("after", workloads);
  addRunOptions(simulate);
  const compare = program
    .command("compare")
    .description("simulate one workload under several settings and compare the results")
    .argument("[settings...]", "two or more settings; the first is the baseline")
    .option("--workload <workload>", "as for ganger simulate (default: philly)")
    .option("--queues <file>", "the queues for each setting that names none")
    .option("--seeds <n>", "runs per setting; all but the first perturb the workload (default: 10)")
    .option("--exact", "do not perturb the workload; intervals then understate the uncertainty")
    .option("--threads <n>", "number of parallel runs (default: one per processor)")
    .option("--report <file>", "write the comparison as an HTML page")
    .option("--csv <file>", "write one row per job and run")
    .option("--force", force)
    .option("--json", "print JSON")
    .option("--from <folder>", "instead of settings: compare the results of simulate --out")
    .addHelpText("after", settings);
  addWorkloadOptions(compare);
}

function addSizeCommand(program: Command): void {
  const size = program
    .command("size")
    .description("find the smallest number of nodes that meets a target for the wait")
    .argument("[workload]", "as for ganger simulate")
    .option("--target <wait>", "the longest acceptable mean, p50, p95 or max delay, such as p95=1h")
    .option("--per-queue", "every queue must meet the target")
    .option("--node <type>", "only add this type, such as gpu=4, or copies of this node")
    .option("--queues <file>", "as for ganger simulate")
    .option("--set <settings>", "settings as for ganger compare, such as quotas=scaled")
    .option("--seeds <n>", "runs that confirm the answer and its neighbour (default: 5)")
    .option("--exact", "do not perturb the workload in those runs")
    .option("--threads <n>", "number of parallel runs (default: one per processor)")
    .option("--report <file>", "write the sizes that were tried as an HTML page")
    .option("--force", force)
    .option("--json", "print JSON");
  addWorkloadOptions(size);
}

function addRunOptions(command: Command): void {
  command
    .optionsGroup("Simulation:")
    .option(
      "--start-gate <gate>",
      "when a gang may start: fit (all members fit on nodes; default), quota (it fits its quota; " +
        "default with an autoscaler) or off",
    )
    .option("--profile <profile>", "batch, classic or modern")
    .option("--seed <n>", "random seed; the same seed gives the same result")
    .option(
      "--queues <file>",
      "replace the queues with a queues.yaml, its ConfigMap or those of another scheduler",
    )
    .option("--set <settings>", "settings as for ganger compare, such as sort=small-first");
  addWorkloadOptions(command);
}

function addWorkloadOptions(command: Command): void {
  command
    .optionsGroup("Job logs and manifests:")
    .option(
      "--nodes <nodes>",
      "the cluster: a slurm.conf, the output of kubectl get nodes -o yaml, or node types joined " +
        "by +, such as 64xgpu=8,memory=512Gi,rack:16 (16 nodes per rack)",
    )
    .option("--columns <mapping>", "table columns, such as submit=time,run=duration,gpu=num_gpus")
    .option("--resource <name>", "what results count (default: an accelerator, else vcore)")
    .option("--run-time <duration>", "run time of a manifest's pods, unless they have finished")
    .option(
      "--since <time>",
      "count only jobs submitted from this date (2026-03-01) or offset (36h); the others still run",
    )
    .option("--until <time>", "count only jobs submitted before this date or offset");
}

function addRecordingCommands(program: Command): void {
  const report = program
    .command("report")
    .description("write an HTML report of a recorded scheduler or a simulation")
    .argument(
      "<file>",
      "a store (which may be in use), a trace, the folder of a pool or of a Kubernetes " +
        "recording, or a workload to simulate",
    )
    .option("--out <file>", "where to write the report (default: report.html)")
    .option("--force", force);
  addRunOptions(report);
  program
    .command("replay")
    .description("print a recorded scheduler's decisions up to a time, and its state then")
    .argument(
      "<file>",
      "a store (which may be in use), a trace, or the folder of a Kubernetes recording",
    )
    .option("--until <time>", time)
    .option("--snapshot <file>", "write the state at that time")
    .option("--force", force)
    .option("--json", "print JSON")
    .addHelpText("after", "\nExits with 1 if this version of ganger would decide differently.");
}

function addKubernetesCommand(program: Command): void {
  program
    .command("kubernetes")
    .description("run as a Kubernetes scheduler until stopped")
    .option("--kubeconfig <file>", "default: as for kubectl, or the pod's service account")
    .option(
      "--scheduler-name <name>",
      "schedule pods with this schedulerName (default: ganger); repeat it or use commas for " +
        "several names, of which the first names the Lease",
    )
    .option(
      "--start-gate <gate>",
      "when a gang may start: fit (all members fit on nodes; default) or quota (it fits its " +
        "quota; for clusters with an autoscaler)",
    )
    .option(
      "--namespace <name>",
      "namespace of the yunikorn-configs ConfigMap and the Lease (default: from the kubeconfig)",
    )
    .option("--autoscaling", "request the nodes of whole gangs, and protect them from scale-down")
    .option(
      "--scale-up-timeout <duration>",
      "the longest that such a request lasts, and that the requested nodes idle (default: 15m)",
    )
    .option(
      "--pod-start-timeout <duration>",
      "after this long, evict a stuck gang member if it helps, or off (default: 30m)",
    )
    .option("--node-refusals <on|off>", "avoid nodes on which pods fail to start (default: on)")
    .option("--placeholder-image <image>", "image of placeholder pods (default: the pause image)")
    .option(
      "--shared-application-ids",
      "equal application IDs in different namespaces are one application",
    )
    .option("--listen <host:port>", "serve /healthz, /readyz, /metrics (default: 127.0.0.1:9180)")
    .option(
      "--status-listen <host:port>",
      "serve the status page, or off (default: 127.0.0.1:9181)",
    )
    .option("--status-hosts <names>", "host names of that page besides localhost, with commas")
    .option("--record <folder>", "record for explain --state, replay, report, simulate and compare")
    .option("--record-max-size <size>", "delete the oldest records above this size (default: 1Gi)")
    .option("--log-level <level>", "error, warn, info (default) or debug, which adds each binding")
    .option("--log-format <format>", "text (default) or json");
}
