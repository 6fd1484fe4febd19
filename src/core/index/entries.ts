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
import type { Ceilings } from "../model/resources/share.js";
import type { SchedulerState } from "../model/state.js";
import type { Timer } from "../model/timer/timer.js";
import type { ApplicationRank } from "../policy/application-order.js";
import type { Alarm } from "./alarms.js";
import type { HolderCandidate, HolderCandidates } from "./candidates.js";
import type { Door } from "./door.js";
import type { DueTimers } from "./due-timers.js";
import type { ExpectedEnds } from "./expected-ends.js";
import type { GangState } from "./gang-state.js";
import type { Gate, Line, Work } from "./line.js";
import type { Lookout } from "./lookout.js";
import type { NamedTypes } from "./named-types.js";
import type { EmptyCluster, NodePool } from "./node-pool.js";
import type { OrderedList } from "./ordered.js";
import type { PriorityCount } from "./priority-count.js";
import type { ReservationEntry } from "./reservation-entry.js";
import type { Reservations } from "./reservations.js";
import type { Scarce } from "./scarcity.js";
import type { Search, Seekers } from "./seekers.js";
import type { NodeSite, PartitionSites } from "./sites.js";
import type { Tenants } from "./tenants.js";
import type { UsageHistory } from "./usage-history.js";
import type { WaitingAsks } from "./waiting-asks.js";
import type { WaitingQueues } from "./waiting-queues.js";

/**
 * The entries are the working form of the rows: the same facts, linked to each other and with
 * totals as plain numbers. They are a cache that travels from state to state; `commit.ts`
 * builds the rows of those that were touched.
 */
interface Entry {
  /** Waits for its row to be built in this phase. */
  touched: boolean;
}

type Mutable<Row> = { -readonly [Field in keyof Row]: Row[Field] };

/** Where a member stands; everything it counts in follows from this. */
export type Place = "pending" | "parked" | "allocated" | "gone";

/** One member: an ask, or the allocation that came of it. */
export interface MemberEntry extends Entry {
  readonly app: ApplicationEntry;
  readonly shape: MemberShape;
  size: Size;
  place: Place;
  /** Allocated: where. */
  node: NodeEntry | null;
  /** Pending or parked: the room that is kept for it. */
  claim: ClaimEntry | null;
  /** When it last gave up such room in vain. */
  gaveUpAt: Millis | null;
  /** Pending: it is old enough to keep a node for itself. */
  isRipe: boolean;
  /** When others were last told to go for it; null: never. */
  preemptedAt: Millis | null;
  /** When it last looked for victims in vain; null: never. */
  soughtAt: Millis | null;
  /** Pending: those with whom it may look for victims. */
  seekers: Seekers | null;
  /** Pending: when it is tried again though nothing else has happened. */
  alarm: Alarm | null;
  /** Allocated: the claim for which it was told to go. */
  makesRoomFor: ClaimEntry | null;
  released: TerminationType | null;
  releasedAt: Millis | null;
  order: number;
  placedAt: Millis;
  placeholderCreatedAt: Millis | null;
  /** Which table has its row, as last written. */
  written: "asks" | "allocations" | null;
  /** Pending: the asks like it; null while it is passed over, as the host refused it. */
  bundle: Bundle | null;
  /** The key of what the host said of it last; empty: no conditions, or never asked. */
  conditions: string;
  /** What the host is shown of it; null until then. */
  asked: AskedMember | null;
}

/** Room that is kept for an ask, and the releases to be confirmed before it moves in. */
export interface ClaimEntry {
  readonly kind: ClaimKind;
  readonly ask: MemberEntry;
  /** Where it will go; null while that is open. */
  readonly node: NodeEntry | null;
  /** The node counts the ask already. */
  readonly counted: boolean;
  /** Node and quotas set the size of the ask aside, and the node stays open. Source: B-12. */
  readonly nominated?: boolean;
  /** Those who have yet to go. */
  readonly releases: MemberEntry[];
  readonly madeAt: Millis;
}

/**
 * Whether a pending ask just waits, is old enough to keep a node for itself, or has room kept for
 * it.
 */
export type AskStanding = "fresh" | "ripe" | "claim" | "nominated";

/** Pending asks of one application that are alike: only the first of them is ever tried. */
export interface Bundle {
  readonly app: ApplicationEntry;
  /** Unique in its application. */
  readonly key: string;
  readonly size: Size;
  readonly placeholder: boolean;
  readonly standing: AskStanding;
  /** The only node that they can run on; null: any. */
  readonly requiredNode: NodeID | null;
  /** The task group of real members; null: none. */
  readonly group: string | null;
  /** The host's conditions, by their key. */
  readonly conditions: string;
  readonly asks: OrderedList<MemberEntry>;
  /** Null: they wait for something of their own application. */
  line: Line | null;
  /** It is in no line until its application is filed anew. */
  isLoose: boolean;
}

/** The placeholders of one task group. */
export interface GroupEntry extends Entry {
  readonly name: string;
  readonly minResource: Resources;
  count: number;
  replaced: number;
  timedOut: number;
  /** Those that may be taken over, in order of allocation, then key. */
  readonly free: OrderedList<MemberEntry>;
  /** What keeps its members from being placed the normal way; null: nothing. */
  hold: "takeover" | "confirmation" | null;
  /** The pending members. */
  readonly bundles: Set<Bundle>;
}

/** What is used, owed and allowed at a queue, or there by one user or by one group. */
export interface Account extends Entry {
  readonly kind: "queue" | "user" | "group";
  /** The queue. */
  readonly path: string;
  /** What may be used, by type; null: everything. Source. */
  readonly max: Ceilings | null;
  /** It is root, whose ceiling is the cluster: what no node has is not to be had there. */
  readonly isCluster: boolean;
  readonly allocated: Amounts;
  /** What gangs that have started may still claim. Source: G-20. */
  readonly owed: Amounts;
  /** How many of its applications are Starting. Counted at leaves. */
  starting: number;
  /** Those who found too little of something here. */
  readonly doors: Map<Scarce, Door>;
  /** How many applications run here, or are on their way with something placed. */
  placesTaken: number;
  /** How many may; 0: any number. Source. */
  readonly maxApplications: number;
  /** Set aside for preemptors that wait for their victims. Root has none: its nodes do. */
  readonly nominated: Amounts;
  /**
   * The reservations that hold headroom or a slot here, oldest first. At root: those with nodes.
   */
  reservations: readonly ReservationEntry[];
}

/** An application with everything that is pending, parked or placed. */
export interface ApplicationEntry extends Entry {
  readonly submission: Submission;
  readonly life: Mutable<ApplicationLife>;
  readonly partition: PartitionEntry;
  readonly queue: QueueEntry;
  /** All that it is charged to: queues from the leaf up, its user, its group, and last root. */
  accounts: readonly Account[];
  /** What its user and its group hold at each of these queues. */
  usages: readonly UsageEntry[];
  /** Those of these that have a ceiling, as a text: whoever shares it is held back alike. */
  payer: string;
  /** What its gang asks for, by type. */
  readonly gang: Size;
  /** What makes it whole: that, less what was withdrawn or never came. */
  wholeGang: Size;
  /** Null: it is no gang. */
  gangState: GangState | null;
  reservation: ReservationEntry | null;
  candidate: HolderCandidate | null;
  nominatedCount: number;
  gone: boolean;
  readonly pending: Amounts;
  readonly allocated: Amounts;
  readonly allocatedPlaceholder: Amounts;
  readonly placeholdersPlaced: Amounts;
  /** What its pending placeholder asks add up to. */
  readonly placeholdersAsked: Amounts;
  /** What its gang may still claim of the quotas above. Source: G-20. */
  owed: Amounts;
  pendingCount: number;
  pendingPlaceholders: number;
  parkedCount: number;
  realCount: number;
  placeholderCount: number;
  readonly members: Map<string, MemberEntry>;
  readonly bundles: Map<string, Bundle>;
  /** Those whose place is to be found anew. */
  readonly loose: Bundle[];
  /** What is said of all its asks, as they are filed. */
  stance: number;
  /** It is to be filed anew before the next question. */
  moved: boolean;
  readonly groups: Map<string, GroupEntry>;
  readonly priorities: PriorityCount;
  /** The keys it is filed under in its leaf; null while nothing is pending. */
  rank: ApplicationRank | null;
  readonly touchedMembers: MemberEntry[];
  readonly touchedGroups: GroupEntry[];
  /** The tables as last committed. */
  asks: Table<Ask>;
  allocations: Table<Allocation>;
  taskGroups: Table<TaskGroup>;
}

/** A queue with what is pending below it. */
export interface QueueEntry extends Account {
  readonly kind: "queue";
  settings: QueueSettings;
  readonly parent: QueueEntry | null;
  /** Ascending by name. */
  readonly children: QueueEntry[];
  /** The children that want something, in the order in which they are offered room. */
  readonly waiting: WaitingQueues<QueueEntry>;
  state: QueueState;
  gone: boolean;
  max: Ceilings | null;
  guaranteed: Ceilings | null;
  /** Null: nothing bounds its fair base. Source: Q-100. */
  fairMax: Ceilings | null;
  maxApplications: number;
  readonly pending: Amounts;
  /** What was told to go for others and is still there. Source: C-225. */
  readonly preempting: Amounts;
  /** Of a leaf: who of it was told to go for others of late; null: that is not counted. */
  evictions: Queue["evictions"];
  /** What asks below want for which others were told to go. Source: C-188. */
  readonly reclaiming: Amounts;
  /** How many of its applications are running. Source: I-25. */
  running: number;
  /** How many asks are pending below. */
  pendingCount: number;
  /** Its applications. Only leaves have any. */
  readonly applications: Set<ApplicationEntry>;
  /** Of its applications, or of its children. */
  readonly priorities: PriorityCount;
  /** Its effective priority, as filed with its parent. Source: Q-136. */
  priority: number;
  /** Use by fair base. Source: Q-26. */
  share: number;
  /** Its children are ordered by `weightedShare`. */
  sharesByWeight: boolean;
  usageHistory: UsageHistory | null;
  /** Like `pendingCount`, with each gang counted once. */
  pendingJobs: number;
  /** What never-preemptible members hold here and below; null until there is one. */
  neverPreempt: Map<ApplicationEntry, Amounts> | null;
  /** The order in which a leaf tries bundles: their applications, then their first asks. */
  readonly order: Order<Bundle>;
  /** By key, waiting or not. */
  readonly lines: Map<string, Line>;
  /**
   * Who may move in where room is kept here or below, who may take over a placeholder, and who may
   * be placed where there is room.
   */
  readonly claim: Work;
  readonly takeover: Work;
  readonly placement: Work;
  readonly gate: Gate;
  /** Of a leaf: who stands where, once somebody may take from it; null until then. */
  tenants: Tenants | null;
  /** Of a leaf, built on first use: its allocations by cost, its applications by rank. */
  victims: readonly MemberEntry[] | null;
  candidates: HolderCandidates | null;
  readonly rankOrder: Order<ApplicationRank>;
}

/** A node with what stands on it. */
export interface NodeEntry extends Entry {
  readonly id: string;
  attributes: Readonly<Record<string, string>>;
  /** Its capacity, as a record and by type. */
  capacity: Resources;
  total: Amounts;
  readonly allocated: Amounts;
  /** What others have placed here, by key, and its sum: mostly nothing. */
  foreign: Table<Resources>;
  readonly occupied: Amounts;
  schedulable: boolean;
  gone: boolean;
  /** Placed here, or held here. */
  readonly members: Set<MemberEntry>;
  /** Those who wait for room here: it takes nobody else. */
  readonly claims: Set<MemberEntry>;
  /** The part of `allocated` that is only set aside for preemptors; null: there never was any. */
  nominated: Amounts | null;
  /** For the node pool: its position by id, and whether it changed since it was last sorted. */
  ordinal: number;
  isUnsorted: boolean;
  /** What the host is shown of it. */
  site: NodeSite;
}

/** What a user or a group holds at one queue and below. */
export interface UsageEntry extends Account {
  readonly kind: "user" | "group";
  /** That of its row. */
  readonly key: string;
  readonly name: string;
  /** How many active applications it has there, whether they count or not. */
  sharers: number;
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
  /** How many queues were made at run time. */
  dynamicQueues: number;
  /** Those that its configuration names: the weights of nodes, the bounds of queues. */
  readonly configuredTypes: NamedTypes;
  /** Those that its applications name: in gangs, asks, allocations, bounds of dynamic queues. */
  readonly inventedTypes: NamedTypes;
  readonly nodes: Map<string, NodeEntry>;
  /** Where each foreign allocation stands, by key. */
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
  /** Who may look for victims, now or later. */
  readonly search: Search;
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

  /** What the host was shown of its nodes in this call; null: nothing. */
  sites: PartitionSites | null;
  /** Takes down what happens here; null: nobody wants to know in this call. Source: C-231. */
  note: ((event: EventNote) => void) | null;
  /** Something of it must be written in this phase. */
  touched: boolean;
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

/** What is derived from a state and travels with it from call to call. */
export interface Index {
  readonly names: TypeNames;
  /** How many resource types it knew when it was built, and the last number given by then. */
  readonly typesAtFirst: number;
  readonly sequenceAtFirst: number;
  /** Ascending by name. */
  readonly partitions: readonly PartitionEntry[];
  /** The host's answers by which its asks are sorted; undefined: none. */
  conditionsOf: HostCallbacks["conditionsOf"];
  /** What events have told of those who wait, up to the state that it describes, if they have. */
  readonly lookouts: WeakMap<SchedulerState, Lookout>;
}
