import { Histogram, type Metric, renderMetrics, type Sample, Tally } from "../../watch/index.js";
import { QueueTally } from "../../watch/metrics/queue-tally.js";
import {
  flag,
  type GaugeSource,
  nodeRefusals,
  pendingPods,
  queueMax,
  queueUse,
  waitingGangs,
} from "./gauges.js";

const gauges: readonly (readonly [
  name: string,
  help: string,
  labels: readonly string[],
  read: (source: GaugeSource) => readonly Sample[],
])[] = [
  ["ganger_pods_pending", "Pending pods", ["queue", "obstacle"], pendingPods],
  ["ganger_gangs_waiting", "Gangs that have not started", ["queue"], waitingGangs],
  ["ganger_queue_used", "Queue usage in cores, bytes or units", ["queue", "resource"], queueUse],
  ["ganger_queue_max", "Queue maximum", ["queue", "resource"], queueMax],
  [
    "ganger_node_refusals",
    "Refusals of a node on which pods failed to start",
    ["node", "reason", "scope"],
    nodeRefusals,
  ],
  ["ganger_queues_rejected", "1 while the queue file is invalid", [], flag("hasRejectedQueues")],
  [
    "ganger_recording_stopped",
    "1 while the recording cannot be written",
    [],
    flag("hasRecordingStopped"),
  ],
  ["ganger_leader", "1 on the leader", [], flag("isLeader")],
];

/** The scheduler's metrics, in the Prometheus text format. */
export class Metrics {
  private readonly bindings = new Histogram([0.1, 0.3, 1, 3, 10, 30, 100, 300, 1000, 3000, 10_000]);
  private readonly reactions = new Histogram([0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1, 3]);
  private readonly failures = new Tally();
  private readonly scaleUpTimeouts = new QueueTally();
  private readonly counted: readonly Metric[] = [
    {
      name: "ganger_binding_seconds",
      help: "From the creation of a pod to its binding",
      type: "histogram",
      labels: ["le"],
      read: () => this.bindings.read(),
    },
    {
      name: "ganger_reaction_seconds",
      help: "Time to process a batch of changes",
      type: "histogram",
      labels: ["le"],
      read: () => this.reactions.read(),
    },
    {
      name: "ganger_api_errors_total",
      help: "Requests to the API server that failed, by status",
      type: "counter",
      labels: ["status"],
      read: () => this.failures.read(),
    },
  ];

  /**
   * @param snapshot  called at each scrape
   * @param listOthers  further metrics to serve
   */
  constructor(
    private readonly snapshot: () => GaugeSource,
    private readonly listOthers: () => readonly Metric[] = () => [],
  ) {}

  bound(seconds: number): void {
    this.bindings.observe(seconds);
  }

  reacted(seconds: number): void {
    this.reactions.observe(seconds);
  }

  /** Counts a failed request to the API server. A null status means that there was no answer. */
  failed(status: number | null): void {
    this.failures.add({ status: String(status ?? "none") });
  }

  /** Records that the nodes for a gang did not arrive in time. */
  scaleUpTimedOut(queue: string, state: GaugeSource["state"]): void {
    this.scaleUpTimeouts.add({ queue }, state);
  }

  /** The body of `/metrics`. */
  render(): string {
    const source = this.snapshot();
    const found = gauges.map(([name, help, labels, read]): Metric => {
      return { name, help, type: "gauge", labels, read: () => read(source) };
    });
    const timeouts: Metric = {
      name: "ganger_scale_up_timeouts_total",
      help: "Requests for the nodes of a gang that were withdrawn from the autoscaler",
      type: "counter",
      labels: ["queue"],
      read: () => this.scaleUpTimeouts.read(source.state),
    };
    return renderMetrics([...this.counted, timeouts, ...found, ...this.listOthers()]);
  }
}
