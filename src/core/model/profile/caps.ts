/**
 * Limits on what users can create and on retained records. A request beyond a cap is rejected; for
 * records, the oldest is dropped. Override them in `createState`. Source: L-21, S-64.
 */
export interface Caps {
  /**
   * Resource types per partition, for applications and nodes separately. Types that a node or the
   * configuration names can always be requested. `TOO_MANY_RESOURCE_TYPES`.
   */
  readonly resourceTypes: number;
  /** The depth of a dynamic queue, including root. `QUEUE_TOO_DEEP`. */
  readonly queueLevels: number;
  /** Queues that one submission may make. `TOO_MANY_NEW_QUEUES`. */
  readonly newQueues: number;
  /** Dynamic queues per partition. `TOO_MANY_QUEUES`. */
  readonly dynamicQueues: number;
  /** Task groups of one application. `TOO_MANY_TASK_GROUPS`. */
  readonly taskGroups: number;
  /** Records of applications that ended, in a partition; 0: none are kept. */
  readonly finishedRecords: number;
  /** Records of applications that were rejected, in a partition; 0: none are kept. */
  readonly rejectedRecords: number;
}

/** The default caps of all profiles. */
export const defaultCaps: Caps = Object.freeze({
  resourceTypes: 256,
  queueLevels: 20,
  newQueues: 10,
  dynamicQueues: 10_000,
  taskGroups: 100,
  finishedRecords: 10_000,
  rejectedRecords: 10_000,
});
