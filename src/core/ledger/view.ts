import { must } from "../base/fail.js";
import type { Millis } from "../base/time.js";
import type { SchedulerEvent } from "../contract/event.js";
import type { HostCallbacks } from "../contract/host.js";
import type { Request } from "../contract/input.js";
import type { IgnoredCode } from "../contract/reasons.js";
import type { Effect, Ignored } from "../contract/response.js";
import { refreshHold } from "../index/bundle.js";
import type {
  ApplicationEntry,
  GroupEntry,
  Index,
  MemberEntry,
  NodeEntry,
  PartitionEntry,
  QueueEntry,
} from "../index/entries.js";
import { noteApplication } from "../index/file-application.js";
import type { Lookout } from "../index/lookout.js";
import type { Profile, ProfileTable } from "../model/profile/profile.js";
import type { TypeNames } from "../model/resources/amounts.js";
import type { SchedulerState } from "../model/state.js";

/**
 * The working side of one `advance`: the index with its totals, and what has been said so far.
 * Opened once a call; all three phases read and write it, and `commit` makes the rows of it.
 */
export interface View {
  index: Index;
  names: TypeNames;
  partitions: readonly PartitionEntry[];
  readonly profile: Profile;
  readonly table: ProfileTable;
  readonly host: HostCallbacks;
  /** As last written. */
  state: SchedulerState;
  now: Millis;
  sequence: number;
  /** How many allocations were told to go for others in this call. */
  evicted: number;
  /** What was said so far, in the order in which it happened. */
  effects: Effect[];
  ignored: Ignored[];
  /** What has happened so far, in that order; null: nobody wants to know. */
  readonly events: SchedulerEvent[] | null;
  /** What events tell of those who wait; null: nobody wants to know. */
  lookout: Lookout | null;
  /** Set while a recorded call is applied: the node on which the record allocates an ask. */
  recordedNodeOf?: (ask: MemberEntry) => NodeEntry | undefined;
}

/** The next number of the state's one sequence. */
export function nextSequence(view: View): number {
  view.sequence += 1;
  return view.sequence;
}

/** Says one message to the shim. */
export function tell(view: View, effect: Effect): void {
  view.effects.push(Object.freeze(effect));
}

/** Notes a request that changes nothing. */
export function ignore(view: View, request: Request, code: IgnoredCode): void {
  view.ignored.push(Object.freeze({ request, code }));
}

/** The task group of a placeholder, which made it. */
export function groupOf(placeholder: MemberEntry): GroupEntry {
  const name = placeholder.shape.taskGroupName ?? "";
  return must(placeholder.app.groups.get(name), "a placeholder has a task group");
}

/** Notes that a member's row is to be built. */
export function touchMember(member: MemberEntry): void {
  touchApplication(member.app);
  if (member.touched) return;
  member.touched = true;
  member.app.touchedMembers.push(member);
}

/** Notes that a task group's row is to be built. */
export function touchGroup(app: ApplicationEntry, group: GroupEntry): void {
  touchApplication(app);
  refreshHold(app, group);
  if (group.touched) return;
  group.touched = true;
  app.touchedGroups.push(group);
}

/** Notes that an application's row is to be built, and its place in its leaf to be looked at. */
export function touchApplication(app: ApplicationEntry): void {
  noteApplication(app);
  enter(app.partition, app.partition.dirty.applications, app);
}

/** Notes that a queue's row is to be built. */
export function touchQueue(partition: PartitionEntry, queue: QueueEntry): void {
  enter(partition, partition.dirty.queues, queue);
}

/** Notes that a node's row is to be built. */
export function touchNode(partition: PartitionEntry, node: NodeEntry): void {
  enter(partition, partition.dirty.nodes, node);
}

/** Notes that the rows of what an application's user and group hold are to be built. */
export function touchUsage({ partition, usages }: ApplicationEntry): void {
  const { users, groups } = partition.dirty;
  for (const usage of usages) {
    enter(partition, usage.kind === "user" ? users : groups, usage);
  }
}

function enter<E extends { touched: boolean }>(
  partition: PartitionEntry,
  list: E[],
  entry: E,
): void {
  partition.touched = true;
  if (entry.touched) return;
  entry.touched = true;
  list.push(entry);
}
