import type { Order } from "../base/order.js";
import type { Table } from "../base/table.js";
import type { Millis } from "../base/time.js";
import type { EventNote } from "../contract/event.js";
import type { AskedMember, HostCallbacks } from "../contract/host.js";
import type { Allocation, TerminationType } from "../model/application/allocation.js";
import type {
  ApplicationLife,
  FinishedApplication,
  Submission,
} from "../model/application/application.js";
import type { Ask, MemberShape } from "../model/application/ask.js";
import type { ClaimKind } from "../model/application/claim.js";
import type { TaskGroup } from "../model/application/task-group.js";
import type { NodeID } from "../model/node/node.js";
import type { NodeSort, PreemptionSwitches } from "../model/partition/partition.js";
import type { PlacementRule } from "../model/partition/placement-rule.js";
import type { RunHistory } from "../model/partition/run-times.js";
import type { Choices, Profile } from "../model/profile/profile.js";
import type { Queue, QueueSettings } from "../model/queue/queue.js";
import type { QueueState } from "../model/queue/queue-state.js";
import type { Amounts, Size, TypeNames } from "../model/resources/amounts.js";
import type { Resources } from "../model/resources/resources.js";
import type { QuotaAmounts } from "../model/resources/share.js";
import type { SchedulerState } from "../model/state.js";
import type { Timer } from "../model/timer/timer.js";
import type { ApplicationRank } from "../policy/application-order.js";
import type { ActiveList, AskClass, StartGate } from "./asks/ask-class.js";
import type { GangState } from "./asks/gang-state.js";
import type { BlockingResource } from "./capacity.js";
import type { OrderedList } from "./collections/ordered.js";
import type { PriorityCount } from "./collections/priority-count.js";
import type { DueTimers } from "./due-timers.js";
import type { NamedTypes } from "./named-types.js";
import type { EmptyCluster, NodePool } from "./nodes/node-pool.js";
import type { NodeSite, PartitionSites } from "./nodes/sites.js";
import type { LeafVictims } from "./preemption/leaf-victims.js";
import type { PreemptionQueue, PreemptorSet } from "./preemption/preemption-queue.js";
import type { UsageHistory } from "./queues/usage-history.js";
import type { WaitingQueues } from "./queues/waiting-queues.js";
import type { ExpectedEnds } from "./reservations/expected-ends.js";
import type { HolderCandidate, HolderCandidates } from "./reservations/holder-candidates.js";
import type { ReservationEntry } from "./reservations/reservation-entry.js";
import type { Reservations } from "./reservations/reservations.js";
import type { BlockTracker } from "./waiting/block-tracker.js";
import type { ReservationDeadline } from "./waiting/deadlines.js";
import type { WaitList } from "./waiting/wait-list.js";
import type { WaitingAsks } from "./waiting/waiting-asks.js";

/**
 * Entries are the mutable, linked form of the state's rows, with numeric totals. They are a cache
 * passed from state to state. `commit.ts` rebuilds the rows of dirty entries.
 */
interface Entry {
  /** Dirty: its row must be rebuilt at the next commit. */
  isDirty: boolean;
}

type Mutable<Row> = { -readonly [Field in keyof Row]: Row[Field] };

/** A member's status, which determines the totals that it counts in. */
export type MemberStatus = "pending" | "replacing" | "allocated" | "removed";

/** One member: an ask, or the allocation that came of it. */
export interface MemberEntry extends Entry {
  readonly app: ApplicationEntry;
  readonly shape: MemberShape;
  size: Size;
  status: MemberStatus;
  /** Its node, if allocated. */
  node: NodeEntry | null;
  /** Its reservation, replacement or nominated node. */
  claim: ClaimEntry | null;
  /** When its last reservation expired. */
  gaveUpAt: Millis | null;
  /** Whether it is old enough to reserve a node. */
  mayReserve: boolean;
  /** When it last preempted; null: never. */
  preemptedAt: Millis | null;
  /** When its last search for victims failed; null: never. */
  soughtAt: Millis | null;
  /** Its preemptor set, if it may preempt. */
  preemptorSet: PreemptorSet | null;
  /** Its reservation deadline. */
  deadline: ReservationDeadline | null;
  /** The claim of the ask that preempts or replaces it. */
  releasedFor: ClaimEntry | null;
  released: TerminationType | null;
  releasedAt: Millis | null;
  order: number;
  placedAt: Millis;
  placeholderCreatedAt: Millis | null;
  /** Which table has its row, as last written. */
  written: "asks" | "allocations" | null;
  /** Its ask set; null while it is skipped because of its node filter. */
  askSet: AskSet | null;
  /** Its last node filter key; empty if it has none or it is not known yet. */
  conditions: string;
  /** Its cached form for host callbacks. */
  asked: AskedMember | null;
}

/** Capacity held for an ask, and the releases that must be confirmed before it is placed. */
export interface ClaimEntry {
  readonly kind: ClaimKind;
  readonly ask: MemberEntry;
  /** The target node; null if not chosen yet. */
  readonly node: NodeEntry | null;
  /** Whether the node's usage already includes the ask. */
  readonly counted: boolean;
  /** Node and quotas set the size of the ask aside, and the node stays open. Source: B-12. */
  readonly nominated?: boolean;
  /** The unconfirmed releases. */
  readonly releases: MemberEntry[];
  readonly madeAt: Millis;
}

/** Whether a pending ask is too young to reserve, eligible for a reservation, or has one. */
export type ReservationStatus = "fresh" | "eligible" | "claim" | "nominated";

/** An ask set: equivalent pending asks of one application. Only the first is tried. */
export interface AskSet {
  readonly app: ApplicationEntry;
  /** Unique in its application. */
  readonly key: string;
  readonly size: Size;
  readonly placeholder: boolean;
  readonly reservationStatus: ReservationStatus;
  /** The only node that they can run on; null: any. */
  readonly requiredNode: NodeID | null;
  /** The task group of real members; null: none. */
  readonly group: string | null;
  /** The key of their node filter. */
  readonly conditions: string;
  readonly asks: OrderedList<MemberEntry>;
  /** Their ask class; null while their application makes them ineligible. */
  askClass: AskClass | null;
  /** Whether it awaits reindexing, and so is in no class. */
  isUnindexed: boolean;
}

/** The placeholders of one task group. */
export interface GroupEntry extends Entry {
  readonly name: string;
  readonly minResource: Resources;
  count: number;
  replaced: number;
  timedOut: number;
  /** The replaceable placeholders, by allocation order, then key. */
  readonly free: OrderedList<MemberEntry>;
  /** Why its members cannot be placed normally; null if they can. */
  hold: "replacement" | "confirmation" | null;
  /** The pending members. */
  readonly askSets: Set<AskSet>;
}

/** A quota scope: the usage and limits of a queue, or of one user or group in it. */
export interface QuotaScope extends Entry {
  readonly kind: "queue" | "user" | "group";
  /** The queue. */
  readonly path: string;
  /** The maximum per type; null: unlimited. Source. */
  readonly max: QuotaAmounts | null;
  /** True for root, where a type that no node has is unavailable. */
  readonly isCluster: boolean;
  readonly allocated: Amounts;
  /** The quota reserved for started gangs. Source: G-20. */
  readonly gangReserved: Amounts;
  /** How many of its applications are Starting. Counted at leaves. */
  starting: number;
  /** The wait lists, by blocking resource. */
  readonly waitLists: Map<BlockingResource, WaitList>;
  /** The occupied application slots: running applications and Accepted ones with allocations. */
  slotsTaken: number;
  /** The number of application slots; 0: unlimited. Source. */
  readonly maxApplications: number;
  /** Set aside for preemptors that wait for their victims. Root has none: its nodes do. */
  readonly nominated: Amounts;
  /**
   * The reservations that hold headroom or a slot here, oldest first. At root: those with nodes.
   */
  reservations: readonly ReservationEntry[];
}

/** An application with its asks and allocations. */
export interface ApplicationEntry extends Entry {
  readonly submission: Submission;
  readonly life: Mutable<ApplicationLife>;
  readonly partition: PartitionEntry;
  readonly queue: QueueEntry;
  /** Its quota scopes: queues from the leaf up, its user, its group, and root last. */
  scopes: readonly QuotaScope[];
  /** The usage of its user and group at each of these queues. */
  usages: readonly UsageEntry[];
  /** The limit key. Applications with equal keys are subject to the same user and group limits. */
  limitKey: string;
  /** The announced size of its gang. */
  readonly gang: Size;
  /** The announced size, less withdrawn and timed-out asks. */
  wholeGang: Size;
  /** Null: it is no gang. */
  gangState: GangState | null;
  reservation: ReservationEntry | null;
  candidate: HolderCandidate | null;
  nominatedCount: number;
  isRemoved: boolean;
  readonly pending: Amounts;
  readonly allocated: Amounts;
  readonly allocatedPlaceholder: Amounts;
  readonly placeholdersPlaced: Amounts;
  /** The sum of its pending placeholder asks. */
  readonly placeholdersAsked: Amounts;
  /** The quota reserved for the rest of its gang. Source: G-20. */
  gangReserved: Amounts;
  pendingCount: number;
  pendingPlaceholders: number;
  replacingCount: number;
  realCount: number;
  placeholderCount: number;
  readonly members: Map<string, MemberEntry>;
  readonly askSets: Map<string, AskSet>;
  /** The ask sets that await reindexing. */
  readonly unindexed: AskSet[];
  /** Its eligibility flags when it was last indexed. */
  eligibilityFlags: number;
  /** Whether it must be reindexed before the next lookup. */
  needsReindex: boolean;
  readonly groups: Map<string, GroupEntry>;
  readonly priorities: PriorityCount;
  /** Its sort keys in its leaf; null while nothing is pending. */
  rank: ApplicationRank | null;
  readonly dirtyMembers: MemberEntry[];
  readonly dirtyGroups: GroupEntry[];
  /** The tables as last committed. */
  asks: Table<Ask>;
  allocations: Table<Allocation>;
  taskGroups: Table<TaskGroup>;
}

/** A queue with the totals and pending asks of its subtree. */
export interface QueueEntry extends QuotaScope {
  readonly kind: "queue";
  settings: QueueSettings;
  readonly parent: QueueEntry | null;
  /** Ascending by name. */
  readonly children: QueueEntry[];
  /** The children with pending asks, in scheduling order. */
  readonly waiting: WaitingQueues<QueueEntry>;
  state: QueueState;
  isRemoved: boolean;
  max: QuotaAmounts | null;
  guaranteed: QuotaAmounts | null;
  /** The maximum that its share is measured against; null: none. Source: Q-100. */
  fairMax: QuotaAmounts | null;
  maxApplications: number;
  readonly pending: Amounts;
  /** The resources of victims that are still terminating. Source: C-225. */
  readonly preempting: Amounts;
  /** A leaf's recent victim count; null if it is not tracked. */
  evictions: Queue["evictions"];
  /** The resources of pending asks in its subtree that have preempted. Source: C-188. */
  readonly reclaiming: Amounts;
  /** How many of its applications are running. Source: I-25. */
  running: number;
  /** How many asks are pending below. */
  pendingCount: number;
  /** Its applications. Only leaves have any. */
  readonly applications: Set<ApplicationEntry>;
  /** Of its applications, or of its children. */
  readonly priorities: PriorityCount;
  /** Its effective priority, as indexed in its parent. Source: Q-136. */
  priority: number;
  /** Its usage relative to its fair base. Source: Q-26. */
  share: number;
  /** Its children are ordered by `weightedShare`. */
  sharesByWeight: boolean;
  usageHistory: UsageHistory | null;
  /** Like `pendingCount`, with each gang counted once. */
  pendingJobs: number;
  /** What never-preemptible members hold here and below; null until there is one. */
  neverPreempt: Map<ApplicationEntry, Amounts> | null;
  /** The order of a leaf's ask sets: by application, then by first ask. */
  readonly order: Order<AskSet>;
  /** Its ask classes by key, active or waiting. */
  readonly askClasses: Map<string, AskClass>;
  /** The active lists of the stages: reserved asks, replacements and ordinary placements. */
  readonly claim: ActiveList;
  readonly replacement: ActiveList;
  readonly placement: ActiveList;
  readonly gate: StartGate;
  /** A leaf's victim candidates; null until first needed. */
  leafVictims: LeafVictims | null;
  /** Of a leaf, built on first use: its allocations by cost, its applications by rank. */
  victims: readonly MemberEntry[] | null;
  candidates: HolderCandidates | null;
  readonly rankOrder: Order<ApplicationRank>;
}

/** A node and its members. */
export interface NodeEntry extends Entry {
  readonly id: string;
  attributes: Readonly<Record<string, string>>;
  /** Its capacity, as a record and by type. */
  capacity: Resources;
  total: Amounts;
  readonly allocated: Amounts;
  /** Foreign allocations by key, and their sum. */
  foreign: Table<Resources>;
  readonly occupied: Amounts;
  schedulable: boolean;
  isRemoved: boolean;
  /** Placed here, or held here. */
  readonly members: Set<MemberEntry>;
  /** The reservations on this node, which exclude other asks. */
  readonly claims: Set<MemberEntry>;
  /** The part of `allocated` that is only set aside for preemptors; null: there never was any. */
  nominated: Amounts | null;
  /** For the node pool: its position by id, and whether it changed since it was last sorted. */
  ordinal: number;
  isUnsorted: boolean;
  /** Its form for host callbacks. */
  site: NodeSite;
}

/** A user's or group's usage in a queue's subtree. */
export interface UsageEntry extends QuotaScope {
  readonly kind: "user" | "group";
  /** The key of its row. */
  readonly key: string;
  readonly name: string;
  /** How many active applications it has there, whether they count or not. */
  applicationCount: number;
}

/** A partition with all its entries. */
export interface PartitionEntry {
  readonly name: string;
  state: QueueState;
  readonly nodeSort: NodeSort;
  readonly topologyLevels: readonly string[] | undefined;
  readonly placementRules: readonly PlacementRule[];
  readonly preemption: PreemptionSwitches;
  readonly total: Amounts;
  /** The same as a record. */
  capacity: Resources;
  allocationCount: number;
  placeholderCount: number;
  readonly root: QueueEntry;
  readonly queues: Map<string, QueueEntry>;
  readonly queuesWithHistory: Set<QueueEntry>;
  /** The number of dynamic queues. */
  dynamicQueues: number;
  /** The resource types in node weights and configured quotas. */
  readonly configuredTypes: NamedTypes;
  /** The resource types in gangs, members and dynamic queues' quotas. */
  readonly requestedTypes: NamedTypes;
  readonly nodes: Map<string, NodeEntry>;
  /** The node of each foreign allocation, by key. */
  readonly foreign: Map<string, NodeEntry>;
  readonly nodeIndex: NodePool;
  readonly applications: Map<string, ApplicationEntry>;
  readonly users: Map<string, UsageEntry>;
  readonly groups: Map<string, UsageEntry>;
  finished: Table<FinishedApplication>;
  rejected: Table<FinishedApplication>;
  readonly timers: Map<string, Timer>;
  readonly due: DueTimers;
  readonly profile: Profile;
  readonly choices: Choices;
  /** The preemption queue. */
  readonly preemptionQueue: PreemptionQueue;
  readonly waiting: WaitingAsks;
  /** Null after the nodes have changed. */
  emptyCluster: EmptyCluster | null;
  readonly reservations: Reservations;
  readonly ends: ExpectedEnds;
  runTimes: Table<RunHistory>;
  /** The gangs whose members have changed, and those that are degraded. */
  readonly gangs: {
    readonly changed: ApplicationEntry[];
    readonly degraded: Set<ApplicationEntry>;
  };

  /** The nodes as passed to the host in this call; null until needed. */
  sites: PartitionSites | null;
  /** Records an event; null if events were not requested. Source: C-231. */
  note: ((event: EventNote) => void) | null;
  /** Whether it has dirty entries. */
  isDirty: boolean;
  readonly dirty: DirtyEntries;
}

/** The entries of a partition whose rows the next commit rebuilds. */
export interface DirtyEntries {
  readonly queues: QueueEntry[];
  /** The keys of timers that were armed or disarmed. */
  readonly timers: Set<string>;
  readonly nodes: NodeEntry[];
  readonly applications: ApplicationEntry[];
  readonly users: UsageEntry[];
  readonly groups: UsageEntry[];
}

/** The cache that is derived from a state and passed on from call to call. */
export interface Index {
  readonly names: TypeNames;
  /** The number of resource types and the sequence number when it was built. */
  readonly initialTypeCount: number;
  readonly initialSequence: number;
  /** Ascending by name. */
  readonly partitions: readonly PartitionEntry[];
  /** The callback whose keys group its asks, if any. */
  conditionsOf: HostCallbacks["conditionsOf"];
  /** The blocked-ask tracker of the current state, if events were requested. */
  readonly blockTrackers: WeakMap<SchedulerState, BlockTracker>;
}
