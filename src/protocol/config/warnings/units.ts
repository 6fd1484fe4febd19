import { isAccelerator } from "../../../core/model/partition/default-node-sort.js";
import { withoutFlavor } from "../../../query/render-amount.js";
import { clip } from "../../issue.js";
import type { AmountDraft, AmountsDraft, PartitionDraft } from "../draft.js";
import type { Warn } from "../issue.js";
import type { Visit } from "./visit.js";

const mebibyte = 2 ** 20;
/** More cores than a queue is likely to be given, in thousandths. */
const manyCores = 100_000_000;

/** Warns of amounts that were probably meant in another unit, or for another type. */
export function warnOfUnits({ queue }: Visit, warn: Warn, { flavors }: PartitionDraft): void {
  const { template, limits } = queue;
  const drafts = [queue.guaranteed, queue.max, template?.guaranteed, template?.max];
  for (const draft of [...drafts, ...limits.map(({ maxResources }) => maxResources)])
    warnOfAmounts(draft, flavors.flavors.length > 0, warn);
}

function warnOfAmounts(draft: AmountsDraft | undefined, hasFlavors: boolean, warn: Warn): void {
  for (const amount of draft?.amounts ?? []) {
    const unit = oddUnitOf(amount);
    if (unit !== undefined) warn("WARN_UNIT", amount.place, unit);
    if (!hasFlavors && amount.type.includes("@")) {
      const message = `"${clip(amount.type)}" names a flavor, but the partition has no flavors`;
      warn("WARN_RESOURCE_TYPE", amount.place, message);
    }
    const meant = similar.get(amount.type.toLowerCase());
    if (meant === undefined || meant === amount.type) continue;
    const message = `"${clip(amount.type)}" is a separate resource type; did you mean ${meant}?`;
    warn("WARN_RESOURCE_TYPE", amount.place, message);
  }
}

const similar: ReadonlyMap<string, string> = new Map([
  ["memory", "memory"],
  ["mem", "memory"],
  ["ram", "memory"],
  ["vcore", "vcore"],
  ["vcores", "vcore"],
  ["cpu", "vcore"],
  ["cpus", "vcore"],
]);

function oddUnitOf({ type, text, parsed }: AmountDraft): string | undefined {
  if (!parsed.ok || parsed.quantity === 0) return undefined;
  const shown = `${clip(type)} "${clip(text)}"`;
  const resource = withoutFlavor(type);
  if (resource === "memory") {
    return parsed.quantity < mebibyte ? `${shown} is less than 1Mi: the unit is bytes` : undefined;
  }
  const isPieces = resource === "vcore" || /gpu/i.test(resource) || isAccelerator(resource);
  if (isPieces && /[KMGTPE]i?\s*$/.test(text)) return `${shown} has a memory suffix`;
  const isMuch = resource === "vcore" && parsed.quantity >= manyCores;
  return isMuch ? `${shown} is in whole cores` : undefined;
}
