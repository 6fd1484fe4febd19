import { clip } from "../issue.js";
import { type Bounds, findExcess, noBounds } from "./bounds.js";
import type { LimitDraft, QueueDraft } from "./draft.js";
import { InheritedValues } from "./inherited-values.js";
import type { Place, Report } from "./issue.js";
import { memoize } from "./memoize.js";

/** The part of a limit that is compared with those of ancestor queues. */
interface Subject<Value> {
  readonly valueOf: (limit: LimitDraft) => Value;
  /** Combines the inherited value with a limit's own, for the descendants. */
  readonly passedOn: (above: Value | undefined, value: Value) => Value;
  /** Describes by how much a limit exceeds the inherited value, if it does. */
  readonly excessOf: (above: Value, value: Value) => string | undefined;
  readonly refuse: (who: string, numbers: string, place: Place) => void;
}

interface Walk<Value> {
  readonly subject: Subject<Value>;
  readonly users: InheritedValues<Value>;
  readonly groups: InheritedValues<Value>;
}

/**
 * Reports limits that exceed an ancestor's limit for the same name or the wildcard. Checks
 * resources in the whole tree first, then application counts.
 */
export function checkLimitLevels(root: QueueDraft, report: Report): void {
  if (!hasLimits(root)) return;
  walkDown(root, begin(resourcesWith(report)));
  walkDown(root, begin(applicationsWith(report)));
}

function hasLimits(queue: QueueDraft): boolean {
  return queue.limits.length > 0 || queue.queues.some(hasLimits);
}

function begin<Value>(subject: Subject<Value>): Walk<Value> {
  return { subject, users: new InheritedValues(), groups: new InheritedValues() };
}

function resourcesWith(report: Report): Subject<Bounds> {
  return {
    valueOf: (limit) => limit.maxResources?.bounds ?? noBounds,
    passedOn: (above, value) => (above === undefined ? value : lowerOf(above, value)),
    excessOf: findExcess,
    refuse: (who, numbers, place) => {
      const message = `maxresources of ${who} is greater than that of a queue above: ${numbers}`;
      report("CFG_LIMIT_PARENT_RES", place, message);
    },
  };
}

function applicationsWith(report: Report): Subject<number> {
  return {
    valueOf: (limit) => limit.maxApplications,
    passedOn: (_, value) => value,
    excessOf: (above, value) => {
      // 0 means unlimited, and so exceeds every other count.
      if (above === 0 || (value !== 0 && value <= above)) return undefined;
      return `${value === 0 ? "unlimited" : value} against ${above}`;
    },
    refuse: (who, numbers, place) => {
      const message = `maxapplications of ${who} is greater than that of a queue above: ${numbers}`;
      report("CFG_LIMIT_PARENT_APPS", place, message);
    },
  };
}

function walkDown<Value>(queue: QueueDraft, walk: Walk<Value>): void {
  const [users, groups] = [walk.users.mark(), walk.groups.mark()];
  if (queue.limits.length > 0) applyLimits(queue, walk);
  for (const child of queue.queues) walkDown(child, walk);
  walk.users.rollback(users);
  walk.groups.rollback(groups);
}

/**
 * Checks all names against the ancestors before passing any limit down, so that the limits of one
 * queue are not compared with each other. Names of one limit that inherit the same value are
 * compared once.
 */
function applyLimits<Value>(queue: QueueDraft, { subject, users, groups }: Walk<Value>): void {
  const passed: (() => void)[] = [];
  for (const limit of queue.limits) {
    const value = subject.valueOf(limit);
    const excessOf = memoize((above: Value) => subject.excessOf(above, value));
    const passedOn = memoize((above: Value | undefined) => subject.passedOn(above, value));
    const names = [
      ...limit.users.map((name) => ({ ...name, word: "user", inherited: users })),
      ...limit.groups.map((name) => ({ ...name, word: "group", inherited: groups })),
    ];
    for (const { text, place, word, inherited } of names) {
      const above = inherited.find(text);
      const numbers = above === undefined ? undefined : excessOf(above);
      if (numbers !== undefined) {
        subject.refuse(`${word} "${clip(text)}" in queue "${clip(queue.name)}"`, numbers, place);
      }
      const next = passedOn(inherited.findOwn(text));
      passed.push(() => inherited.set(text, next));
    }
  }
  for (const pass of passed) pass();
}

/** The minimum per resource type. Returns `above` itself if it is unchanged. */
function lowerOf(above: Bounds, value: Bounds): Bounds {
  const lower = [...value].filter(([type, amount]) => {
    const other = above.get(type);
    return other === undefined || amount < other;
  });
  return lower.length === 0 ? above : new Map([...above, ...lower]);
}
