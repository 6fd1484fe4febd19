import type { ConfigCode } from "../../core/model/config-fault.js";
import type { ResourceType } from "../../core/model/resources/resources.js";
import { withoutFlavor } from "../../query/render-amount.js";
import { clip } from "../issue.js";
import { type Bounds, boundsOf, firstAbove } from "./bounds.js";
import type { AmountsDraft, QueueDraft } from "./draft.js";
import type { Place, Report } from "./issue.js";

/** A queue being validated, linked to its ancestors. */
interface Level {
  readonly path: string;
  readonly place: Place;
  readonly guaranteed: Bounds;
  readonly max: Bounds;
  readonly parent: Level | null;
}

/** One check: no quantity of `wanted` may exceed the maximum. */
interface Check {
  readonly code: ConfigCode;
  readonly ceiling: (type: ResourceType) => bigint | undefined;
  readonly wanted: Bounds;
  /** The source of `wanted`, for the error position; undefined if it is a sum. */
  readonly draft?: AmountsDraft | undefined;
  readonly message: string;
}

/** Validates the guarantees and maximums of a queue tree. Source. */
export function checkResources(root: QueueDraft, report: Report): void {
  checkQueue(root, null, report);
}

/** Runs the numbered checks of Q-55. Returns the guarantee that the parent must cover. */
function checkQueue(queue: QueueDraft, parent: Level | null, report: Report): Bounds {
  const path = parent === null ? queue.name : `${parent.path}.${queue.name.toLowerCase()}`;
  const guaranteed = boundsOf(queue.guaranteed, path, report);
  const max = boundsOf(queue.max, path, report);
  checkTemplate(queue, path, report);
  const level: Level = { path, place: queue.place, guaranteed, max, parent };

  for (const check of ownChecks(level, queue)) runCheck(check, level, report); // 1. and 2.
  const ofChildren = queue.queues.map((child) => checkQueue(child, level, report)); // 3.
  const childrenSum = sumOf(ofChildren);
  for (const check of childrenChecks(level, childrenSum)) runCheck(check, level, report); // 4. and 5.
  return effectiveGuarantee(level, childrenSum); // 6.
}

/** Checks syntax only: a template may exceed the quotas above it. Source: Q-54. */
function checkTemplate({ template }: QueueDraft, path: string, report: Report): void {
  boundsOf(template?.guaranteed, path, report);
  boundsOf(template?.max, path, report);
}

function ownChecks({ guaranteed, max, parent }: Level, queue: QueueDraft): Check[] {
  return [
    {
      code: "CFG_GUAR_GT_MAX",
      ceiling: (type) => max.get(type),
      wanted: withFlavorSums(guaranteed),
      draft: queue.guaranteed,
      message: "guaranteed resource is larger than maximum resource",
    },
    {
      code: "CFG_MAX_GT_PARENT",
      ceiling: (type) => maximumOf(parent, type),
      wanted: max,
      draft: queue.max,
      message: "max resource of parent is smaller than maximum resource",
    },
  ];
}

function childrenChecks(level: Level, childrenSum: Bounds): Check[] {
  // A guarantee that names one flavor guarantees 0 of the others. Source: K-03.
  const flavored = flavorSums(level.guaranteed);
  return [
    {
      code: "CFG_GUAR_SUM",
      ceiling: (type) =>
        level.guaranteed.get(type) ??
        (flavored.has(withoutFlavor(type)) && type.includes("@") ? 0n : undefined),
      wanted: childrenSum,
      message: "guaranteed resource of parent is smaller than sum of guaranteed",
    },
    {
      code: "CFG_GUAR_SUM_MAX",
      ceiling: (type) => maximumOf(level, type),
      wanted: withFlavorSums(childrenSum),
      message: "max resource is smaller than sum of guaranteed resources",
    },
  ];
}

function runCheck(check: Check, level: Level, report: Report): void {
  const { code, ceiling, wanted, draft, message } = check;
  const type = firstAbove(ceiling, wanted);
  if (type === undefined) return;
  const numbers = `${wanted.get(type)} against ${ceiling(type)}`;
  const amount = draft?.amounts.find((each) => each.type === type);
  report(
    code,
    amount?.place ?? level.place,
    `${message}: queue ${clip(level.path)}, ${clip(type)} ${numbers}`,
  );
}

/** The lowest maximum of a resource type from a queue up to root; undefined if none is set. */
function maximumOf(level: Level | null, type: ResourceType): bigint | undefined {
  let lowest: bigint | undefined;
  for (let at = level; at !== null; at = at.parent) {
    const max = at.max.get(type);
    if (max !== undefined && (lowest === undefined || max < lowest)) lowest = max;
  }
  return lowest;
}

/** By resource, the sum over its flavors. */
function flavorSums(bounds: Bounds): Bounds {
  const flavored = [...bounds].filter(([type, amount]) => type.includes("@") && amount > 0n);
  return sumOf(flavored.map(([type, amount]) => new Map([[withoutFlavor(type), amount]])));
}

/** A maximum of `gpu` has to cover the guarantees of all its flavors together. */
function withFlavorSums(bounds: Bounds): Bounds {
  return new Map([...flavorSums(bounds), ...bounds]);
}

function sumOf(all: readonly Bounds[]): Bounds {
  const sum = new Map<ResourceType, bigint>();
  for (const bounds of all) {
    for (const [type, amount] of bounds) sum.set(type, (sum.get(type) ?? 0n) + amount);
  }
  return sum;
}

/** Per resource type, the queue's own guarantee, or else the sum of its children's. */
function effectiveGuarantee({ guaranteed }: Level, childrenSum: Bounds): Bounds {
  const hasGuarantee = [...guaranteed.values()].some((amount) => amount > 0n);
  return hasGuarantee ? new Map([...childrenSum, ...guaranteed]) : childrenSum;
}
