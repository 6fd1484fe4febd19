import type { ResourceType } from "../../core/model/resources/resources.js";
import type { AmountDraft, AmountsDraft } from "./draft.js";
import type { Report } from "./issue.js";
import { anyFieldsOf, isGiven, type Located } from "./located.js";
import { parseQuantity } from "./quantities.js";
import { textOf } from "./scalars.js";

/** Amounts as written; undefined where the key is absent or null. */
export function amountsOf(located: Located | undefined, report: Report): AmountsDraft | undefined {
  if (!isGiven(located)) return undefined;
  const bounds = new Map<ResourceType, bigint>();
  const amounts: AmountDraft[] = [];
  for (const [type, amount] of anyFieldsOf(located, report)) {
    const text = textOf(amount, report);
    const parsed = parseQuantity(type, text);
    if (parsed.ok) bounds.set(type, BigInt(parsed.quantity));
    amounts.push({ type, text, parsed, place: amount.place });
  }
  return { place: located.place, bounds, amounts };
}
