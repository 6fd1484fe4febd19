/**
 * Limits on what users can create and on retained records. A request beyond a cap is rejected; for
 * records, the oldest is dropped. Override them in `createState`.
 */
export interface Caps {
  /**
   * The most resource types per partition, for applications and nodes separately. Types that a node
   * or the configuration names can always be requested. A request beyond it is rejected with
   * `TOO_MANY_RESOURCE_TYPES`. Default: 256.
   */
  readonly resourceTypes: number;
  /**
   * The greatest depth of a dynamic queue, in levels including root. A submission beyond it is
   * rejected with `QUEUE_TOO_DEEP`. Default: 20.
   */
  readonly queueLevels: number;
  /**
   * The most queues that one submission may create. A submission beyond it is rejected with
   * `TOO_MANY_NEW_QUEUES`. Default: 10.
   */
  readonly newQueues: number;
  /**
   * The most dynamic queues per partition. A submission beyond it is rejected with
   * `TOO_MANY_QUEUES`. Default: 10,000.
   */
  readonly dynamicQueues: number;
  /**
   * The most task groups of one application. A request beyond it is rejected with
   * `TOO_MANY_TASK_GROUPS`. Default: 100.
   */
  readonly taskGroups: number;
  /** How many records of ended applications a partition keeps; 0: none. Default: 10,000. */
  readonly finishedRecords: number;
  /** How many records of rejected applications a partition keeps; 0: none. Default: 10,000. */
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
