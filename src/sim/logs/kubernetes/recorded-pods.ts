import type { Pod } from "../../../constraints/index.js";
import type { Millis } from "../../../core/base/time.js";
import type { Request } from "../../../core/contract/input.js";
import type { Effect } from "../../../core/contract/response.js";
import type { Submission } from "../../../core/model/application/application.js";
import type { MemberShape } from "../../../core/model/application/ask.js";
import type { MemberName } from "../../../core/model/application/claim.js";
import type { Resources } from "../../../core/model/resources/resources.js";
import type { SchedulerState } from "../../../core/model/state.js";
import type { RecordedCluster } from "../../../kubernetes/recording/recorded-cluster.js";

/** The life of one pod in a recording. */
export interface RecordedPod {
  submission: Submission;
  /** Its gang when it was placed. Later declarations leave out the members that have succeeded. */
  gang: Submission["gang"];
  shape: MemberShape;
  readonly size: Resources;
  readonly pod: Pod | undefined;
  /** When the pod first appeared in the core. */
  readonly askedAt: Millis;
  /** When it got its node; undefined if it never did. */
  placedAt?: Millis | undefined;
  nodeID?: string | undefined;
  /** Undefined if it still existed at the end of the recording. */
  endedAt?: Millis | undefined;
  preemptedAt?: Millis;
}

/** Follows the pods of a recording through its states, across changes of leader. */
export class RecordedPods {
  /** By UID, in order of appearance. */
  readonly all = new Map<string, RecordedPod>();

  /** Updates the pods from the snapshot at the start of a segment. */
  applyState(state: SchedulerState, cluster: RecordedCluster): void {
    const members = [...(state.partitions[0]?.applications.rows() ?? [])]
      .flatMap(({ asks, allocations }) => [...asks.rows(), ...allocations.rows()])
      .map(({ shape }) => shape)
      .sort((a, b) => a.createdAt - b.createdAt || a.arrival - b.arrival);
    const open = [...this.all.values()].filter(({ endedAt }) => endedAt === undefined);
    for (const { applicationID, key } of [...open.map(({ shape }) => shape), ...members])
      this.observe(state, cluster, { applicationID, allocationKey: key });
  }

  /** Updates the pods that a call has touched. */
  applyCall(
    state: SchedulerState,
    cluster: RecordedCluster,
    requests: readonly Request[],
    effects: readonly Effect[],
  ): void {
    const releases = effects.flatMap((effect) => ("releases" in effect ? effect.releases : []));
    // The shim makes the gang of a Job one unit only once it is bound.
    const updated = requests.flatMap((request) => {
      if (request.kind !== "updateGang" || request.gang?.disruption !== "gang") return [];
      const { applicationID } = request;
      const rows = state.partitions[0]?.applications.get(applicationID)?.allocations.rows() ?? [];
      return [...rows].map(({ shape }) => ({ applicationID, allocationKey: shape.key }));
    });
    for (const each of [...requests, ...effects, ...releases, ...updated]) {
      const { applicationID = "", allocationKey = "" }: Partial<MemberName> =
        "allocationKey" in each ? each : {};
      if (applicationID !== "") this.observe(state, cluster, { applicationID, allocationKey });
    }
  }

  private observe(
    { partitions, now }: SchedulerState,
    cluster: RecordedCluster,
    name: MemberName,
  ): void {
    const app = partitions[0]?.applications.get(name.applicationID);
    const allocation = app?.allocations.get(name.allocationKey);
    const row = allocation ?? app?.asks.get(name.allocationKey);
    const known = this.all.get(name.allocationKey);
    if (app === undefined || row === undefined) {
      if (known?.shape.applicationID === name.applicationID) known.endedAt ??= now;
      return;
    }
    const { shape, resources: size } = row;
    if (shape.placeholder || cluster.isStandIn(name)) return;
    const { submission } = app;
    const pod: RecordedPod = known ?? {
      submission,
      gang: submission.gang,
      shape,
      size,
      pod: cluster.findPod(name),
      askedAt: now,
    };
    this.all.set(name.allocationKey, Object.assign(pod, { submission, shape, endedAt: undefined }));
    if (pod.placedAt === undefined) pod.gang = submission.gang;
    // A pod whose binding was denied is pending again, and loses its `placedAt`.
    pod.placedAt = allocation && (pod.placedAt ?? now);
    pod.nodeID = allocation?.nodeID;
    if (allocation?.released === "PREEMPTED_BY_SCHEDULER") pod.preemptedAt ??= now;
  }
}
