import type { Preemption } from "../../core/contract/response.js";

/** Something that the scheduler has decided, for its log. */
export type Decision =
  /** The first pod of a gang is bound. */
  | {
      readonly event: "gang-started";
      readonly application: string;
      readonly queue: string;
      /** The pods that were placed with it, and the number of their nodes. */
      readonly pods: number;
      readonly nodes: number;
      /** The seconds since its oldest pod was created. */
      readonly waitedSeconds: number;
    }
  /** Pods of one application are evicted. */
  | {
      readonly event: "preempted";
      readonly application: string;
      readonly queue: string;
      /** How many pods are evicted. */
      readonly pods: number;
      /** The names of the first ten, separated by commas. */
      readonly victims: string;
      /** The application for which they are evicted. Absent if the rule needs no preemptor. */
      readonly preemptor?: string;
      readonly preemptorQueue: string;
      /** The preemption rule that allows the eviction. */
      readonly rule: Preemption["rule"];
      readonly reason: string;
    }
  /** Other work has taken capacity that was held for pods that do not exist yet. */
  | {
      readonly event: "hold-reclaimed";
      readonly application: string;
      readonly queue: string;
      /** For how many pods the capacity was held. */
      readonly places: number;
      /** The application that has taken it. Absent if that is not known yet. */
      readonly preemptor?: string;
    }
  /** A timeout of an application has passed. */
  | {
      readonly event: "timed-out";
      readonly application: string;
      readonly queue: string;
      readonly reason: string;
    }
  /** The request for a gang's nodes is withdrawn from the autoscaler. */
  | {
      readonly event: "scale-up-timed-out";
      readonly application: string;
      readonly queue: string;
      readonly reason: string;
      readonly retryAt: string;
    }
  /** An application is rejected. */
  | { readonly event: "rejected"; readonly application: string; readonly reason: string }
  /** Bound pods that no queue accepts are counted in the recovery queue. */
  | { readonly event: "recovery-queue"; readonly application: string; readonly reason: string }
  /** A queue file has taken effect. */
  | {
      readonly event: "queues-loaded";
      readonly queues: number;
      readonly checksum?: string;
      /** Names the queues that are open to every namespace. */
      readonly warning?: string;
    }
  /** A queue file is rejected. */
  | { readonly event: "queues-rejected"; readonly reason: string };
