import { ascending } from "../../core/base/order.js";
import type { Partition } from "../../core/model/partition/partition.js";
import type { Queue } from "../../core/model/queue/queue.js";
import {
  amountOf,
  noResources,
  type Resources,
  resourcesOf,
  typesOf,
} from "../../core/model/resources/resources.js";

/** How much less or more than its guarantee a queue uses. */
export interface Loan {
  /** The full path of the queue. */
  readonly path: string;
  /** The unused part of the queue's guarantee, which other queues may use meanwhile. */
  readonly lends: Resources;
  /** What the queue uses above its guarantee, in the types that it or a sibling is guaranteed. */
  readonly borrows: Resources;
}

/** Lists those of a queue and its siblings that lend or borrow, by path. */
export function listLoans({ queues }: Partition, { settings }: Queue): readonly Loan[] {
  const siblings = [...queues.rows()].filter((one) => one.settings.parent === settings.parent);
  const types = new Set(siblings.flatMap((one) => typesOf(guaranteedOf(one))));
  const loans = siblings.map((one) => loanOf(one, [...types]));
  const isAny = ({ lends, borrows }: Loan) => typesOf(lends).length + typesOf(borrows).length > 0;
  return Object.freeze(loans.filter(isAny).sort(ascending(({ path }) => path)));
}

function loanOf(queue: Queue, types: readonly string[]): Loan {
  const guaranteed = guaranteedOf(queue);
  const unused = types.map(
    (type) => [type, amountOf(guaranteed, type) - amountOf(queue.allocated, type)] as const,
  );
  return Object.freeze({
    path: queue.path,
    lends: resourcesOf(unused.filter(([, amount]) => amount > 0)),
    borrows: resourcesOf(
      unused.filter(([, amount]) => amount < 0).map(([type, amount]) => [type, -amount]),
    ),
  });
}

function guaranteedOf({ settings }: Queue): Resources {
  return settings.guaranteed?.max ?? noResources;
}
