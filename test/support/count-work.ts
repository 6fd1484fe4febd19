import { vi } from "vitest";
import { OrderedList } from "../../src/core/base/ordered-list.js";
import { emptyTable, type Table } from "../../src/core/base/table.js";
import { GangAdmission } from "../../src/core/flow/cycle/gate/gang-admission.js";
import { type IndexedNode, NodeIndex } from "../../src/core/index/nodes/node-index.js";
import { WaitList } from "../../src/core/index/waiting/wait-list.js";
import { quotaBlocks } from "../../src/core/ledger/quota-blocks.js";
import type { Application } from "../../src/core/model/application/application.js";
import type { SchedulerState } from "../../src/core/model/state.js";

/** What something has cost: things done, not time, so it is the same on any machine. */
export interface Work {
  /** Searches for a node, and how many nodes with room they came to. */
  readonly searches: number;
  readonly nodes: number;
  /** Gangs that asked the gate. */
  readonly gangs: number;
  /** Tries that came to nothing: who made them waits at a door. */
  readonly vain: number;
  /** What was put into a sorted list, taken out of one, and read on the way along one. */
  readonly filed: number;
  readonly read: number;
  /** How often it was looked at whether an ask is held back, to tell of that. */
  readonly told: number;
}

/** Counts the work of one piece of play. */
export function countWork(play: () => void): Work {
  const work = { searches: 0, nodes: 0, gangs: 0, vain: 0, filed: 0, read: 0, told: 0 };
  const { firstFit } = NodeIndex.prototype;
  const { insert, remove, from, [Symbol.iterator]: walk } = OrderedList.prototype;
  const { wait } = WaitList.prototype;
  const { admit } = GangAdmission.prototype;
  vi.spyOn(NodeIndex.prototype, "firstFit").mockImplementation(function (
    this: NodeIndex<IndexedNode>,
    size,
    accepts,
  ) {
    work.searches += 1;
    return firstFit.call(this, size, (node) => {
      work.nodes += 1;
      return accepts(node);
    });
  });
  vi.spyOn(OrderedList.prototype, "insert").mockImplementation(function (
    this: OrderedList<unknown>,
    item,
  ) {
    work.filed += 1;
    insert.call(this, item);
  });
  vi.spyOn(OrderedList.prototype, "remove").mockImplementation(function (
    this: OrderedList<unknown>,
    item,
  ) {
    work.filed += 1;
    remove.call(this, item);
  });
  vi.spyOn(OrderedList.prototype, Symbol.iterator).mockImplementation(function* (
    this: OrderedList<unknown>,
  ) {
    for (const item of walk.call(this)) {
      work.read += 1;
      yield item;
    }
  });
  vi.spyOn(OrderedList.prototype, "from").mockImplementation(function* (
    this: OrderedList<unknown>,
    keys,
  ) {
    for (const item of from.call(this, keys)) {
      work.read += 1;
      yield item;
    }
  });
  for (const block of quotaBlocks) {
    const { isBlocked } = block;
    vi.spyOn(block, "isBlocked").mockImplementation((ask) => {
      work.told += 1;
      return isBlocked(ask);
    });
  }
  vi.spyOn(WaitList.prototype, "wait").mockImplementation(function (this: WaitList, ...stay) {
    work.vain += 1;
    wait.apply(this, stay);
  });
  vi.spyOn(GangAdmission.prototype, "admit").mockImplementation(function (
    this: GangAdmission,
    askSet,
  ) {
    work.gangs += 1;
    return admit.call(this, askSet);
  });
  try {
    play();
  } finally {
    vi.restoreAllMocks();
  }
  return work;
}

/** How many rows differ between two states: new ones, changed ones and those that are gone. */
export function countRows(before: SchedulerState, after: SchedulerState): number {
  let count = 0;
  before.partitions.forEach((old, i) => {
    const { applications, queues, nodes, users, groups, timers, finished } =
      after.partitions[i] ?? old;
    count += changed(old.queues, queues).length + changed(old.nodes, nodes).length;
    count += changed(old.users, users).length + changed(old.groups, groups).length;
    count += changed(old.timers, timers).length + changed(old.finished, finished).length;
    for (const id of changed(old.applications, applications)) {
      count += 1 + countMembers(old.applications.get(id), applications.get(id));
    }
  });
  return count;
}

function countMembers(before: Application | undefined, after: Application | undefined): number {
  return (
    changed(before?.asks, after?.asks).length +
    changed(before?.allocations, after?.allocations).length +
    changed(before?.taskGroups, after?.taskGroups).length
  );
}

/** The keys whose rows are not the same object in both tables. */
function changed<Row>(before: Table<Row> = emptyTable(), after: Table<Row> = emptyTable()) {
  if (before === after) return [];
  const there = [...after.entries()].filter(([key, row]) => before.get(key) !== row);
  const gone = [...before.keys()].filter((key) => !after.has(key));
  return [...there.map(([key]) => key), ...gone];
}
