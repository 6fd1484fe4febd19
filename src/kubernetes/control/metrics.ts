import { Histogram, type Metric, renderMetrics, type Sample, Tally } from "../../watch/index.js";
import { type GaugeSource, pendingPods, queueMax, queueUse, waitingGangs } from "./gauges.js";

/** What is looked up when somebody reads the metrics: name, help, labels, values. */
const gauges: readonly (readonly [
  name: string,
  help: string,
  labels: readonly string[],
  read: (source: GaugeSource) => readonly Sample[],
])[] = [
  ["ganger_pods_pending", "Pods that wait", ["queue", "obstacle"], pendingPods],
  ["ganger_gangs_waiting", "Gangs that have yet to start", ["queue"], waitingGangs],
  ["ganger_queue_used", "What a queue uses: cores, bytes, pieces", ["queue", "resource"], queueUse],
  ["ganger_queue_max", "What a queue may use at most", ["queue", "resource"], queueMax],
  [
    "ganger_leader",
    "1 for the replica that binds",
    [],
    ({ isLeader }) => [{ labels: {}, value: isLeader ? 1 : 0 }],
  ],
];

/** Takes what happens, and gives all of it back in the text format of Prometheus. */
export class Metrics {
  private readonly bindings = new Histogram([0.1, 0.3, 1, 3, 10, 30, 100, 300, 1000, 3000, 10_000]);
  private readonly reactions = new Histogram([0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1, 3]);
  private readonly failures = new Tally();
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
      help: "What the scheduler took to react to what had changed",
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

  /** @param look  is asked whenever somebody reads the metrics */
  constructor(private readonly snapshot: () => GaugeSource) {}

  /** A pod was bound so long after its creation. */
  bound(seconds: number): void {
    this.bindings.observe(seconds);
  }

  /** One reaction of the scheduler to what had changed took so long. */
  reacted(seconds: number): void {
    this.reactions.observe(seconds);
  }

  /** A request to the API server failed with this status; null: there was no answer. */
  failed(status: number | null): void {
    this.failures.add({ status: String(status ?? "none") });
  }

  /** Everything as it is now. */
  render(): string {
    const source = this.snapshot();
    const found = gauges.map(([name, help, labels, read]): Metric => {
      return { name, help, type: "gauge", labels, read: () => read(source) };
    });
    return renderMetrics([...this.counted, ...found]);
  }
}
