import { emptyTable } from "../base/table.js";
import type { ApplicationLife, Submission } from "../model/application/application.js";
import type { MemberShape } from "../model/application/ask.js";
import type { TaskGroup } from "../model/application/task-group.js";
import type { Node } from "../model/node/node.js";
import type { Choices } from "../model/profile/profile.js";
import type { QueueSettings } from "../model/queue/queue.js";
import { type Amounts, addTo, type Size, type TypeNames } from "../model/resources/amounts.js";
import type { Quota } from "../model/resources/quota.js";
import { amountOf, typesOf } from "../model/resources/resources.js";
import type { Ceilings } from "../model/resources/share.js";
import { applicationOrder } from "../policy/application-order.js";
import { bundleOrder, claimOrder, placeholderOrder } from "./bundle.js";
import type {
  ApplicationEntry,
  GroupEntry,
  MemberEntry,
  NodeEntry,
  PartitionEntry,
  QueueEntry,
} from "./entries.js";
import { GangState } from "./gang-state.js";
import { Gate, noteWork, Work } from "./line.js";
import { OrderedList } from "./ordered.js";
import { noPriority, PriorityCount } from "./priority-count.js";
import { noReservations } from "./reservations.js";
import { NodeSite } from "./sites.js";
import { WaitingQueues } from "./waiting-queues.js";

/** A node without members. */
export function newNode(names: TypeNames, row: Omit<Node, "allocated" | "occupied">): NodeEntry {
  const { id, attributes, total, foreign, schedulable } = row;
  const occupied: Amounts = [];
  for (const resources of foreign.rows()) addTo(occupied, names.sizeOf(resources));
  const node: Omit<NodeEntry, "site"> = {
    id,
    attributes,
    capacity: total,
    total: names.amountsOf(total),
    allocated: [],
    foreign,
    occupied,
    schedulable,
    gone: false,
    members: new Set(),
    claims: new Set(),
    nominated: null,
    ordinal: 0,
    isUnsorted: false,
    touched: false,
  };
  return Object.assign(node, { site: new NodeSite(node) });
}

/** Creates an empty queue and links it to its parent. */
export function newQueue(
  names: TypeNames,
  choices: Choices,
  settings: QueueSettings,
  parent: QueueEntry | null,
): QueueEntry {
  const rankOrder = applicationOrder(settings, choices);
  const order = bundleOrder(rankOrder);
  const notePlacement = () => noteWork(queue, "placement");
  const queue: QueueEntry = {
    kind: "queue",
    settings,
    path: settings.path,
    isCluster: parent === null,
    maxApplications: settings.maxApplications,
    placesTaken: 0,
    nominated: [],
    reservations: noReservations,
    parent,
    children: [],
    waiting: new WaitingQueues(settings),
    state: "Active",
    gone: false,
    max: ceilingsOf(names, settings.max),
    guaranteed: ceilingsOf(names, settings.guaranteed),
    fairMax: null,
    allocated: [],
    pending: [],
    preempting: [],
    evictions: null,
    reclaiming: [],
    owed: [],
    running: 0,
    starting: 0,
    pendingCount: 0,
    applications: new Set(),
    priorities: new PriorityCount(),
    priority: noPriority,
    share: 0,
    sharesByWeight: false,
    usageHistory: null,
    pendingJobs: 0,
    neverPreempt: null,
    doors: new Map(),
    order,
    lines: new Map(),
    claim: new Work(claimOrder, () => noteWork(queue, "claim")),
    takeover: new Work(order, () => noteWork(queue, "takeover")),
    placement: new Work(order, notePlacement),
    gate: new Gate(order, notePlacement),
    tenants: null,
    victims: null,
    candidates: null,
    rankOrder,
    touched: false,
  };
  if (parent !== null) insertChild(parent.children, queue);
  return queue;
}

/** Replaces a queue's settings, except for its application order. */
export function setSettings(names: TypeNames, queue: QueueEntry, settings: QueueSettings): void {
  queue.settings = settings;
  queue.max = ceilingsOf(names, settings.max);
  queue.maxApplications = settings.maxApplications;
  queue.guaranteed = ceilingsOf(names, settings.guaranteed);
}

/** An application without members or quota scopes. */
export function newApplication(
  names: TypeNames,
  partition: PartitionEntry,
  queue: QueueEntry,
  submission: Submission,
  life: ApplicationLife,
): ApplicationEntry {
  const gang = names.sizeOf(submission.placeholderAsk);
  const app: ApplicationEntry = {
    submission,
    partition,
    queue,
    accounts: [],
    payer: "",
    usages: [],
    life: { ...life },
    gang,
    wholeGang: gang,
    gangState: null,
    reservation: null,
    candidate: null,
    nominatedCount: 0,
    gone: false,
    pending: [],
    allocated: [],
    allocatedPlaceholder: [],
    placeholdersPlaced: [],
    placeholdersAsked: [],
    owed: [],
    pendingCount: 0,
    pendingPlaceholders: 0,
    parkedCount: 0,
    realCount: 0,
    placeholderCount: 0,
    members: new Map(),
    bundles: new Map(),
    loose: [],
    stance: 0,
    moved: false,
    groups: new Map(),
    priorities: new PriorityCount(),
    rank: null,
    touched: false,
    touchedMembers: [],
    touchedGroups: [],
    asks: emptyTable(),
    allocations: emptyTable(),
    taskGroups: emptyTable(),
  };
  if (submission.gang !== undefined || gang.types.length > 0) app.gangState = new GangState(app);
  return app;
}

/** A member that counts in no total yet. */
export function newMember(app: ApplicationEntry, shape: MemberShape, size: Size): MemberEntry {
  return {
    app,
    shape,
    size,
    place: "gone",
    node: null,
    claim: null,
    gaveUpAt: null,
    preemptedAt: null,
    soughtAt: null,
    seekers: null,
    isRipe: false,
    alarm: null,
    makesRoomFor: null,
    released: null,
    releasedAt: null,
    order: 0,
    placedAt: 0,
    placeholderCreatedAt: null,
    written: null,
    bundle: null,
    conditions: "",
    asked: null,
    touched: false,
  };
}

/** A task group with its counters, but no linked placeholders. */
export function newGroup(group: TaskGroup): GroupEntry {
  return {
    ...group,
    free: new OrderedList(placeholderOrder),
    hold: null,
    bundles: new Set(),
    touched: false,
  };
}

function insertChild(children: QueueEntry[], queue: QueueEntry): void {
  let low = 0;
  let high = children.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((children[middle]?.settings.name ?? "") < queue.settings.name) low = middle + 1;
    else high = middle;
  }
  children.splice(low, 0, queue);
}

/** Converts a quota to interned types. */
export function ceilingsOf(names: TypeNames, quota: Quota | null): Ceilings | null {
  if (quota === null) return null;
  const ceilings: (number | undefined)[] = [];
  for (const type of typesOf(quota.max)) ceilings[names.numberOf(type)] = amountOf(quota.max, type);
  return ceilings;
}
