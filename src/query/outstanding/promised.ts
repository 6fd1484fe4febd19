import type { Account, ApplicationEntry } from "../../core/index/entries.js";
import { roomAt } from "../../core/index/scarcity.js";
import { type Amounts, type Sum, shift } from "../../core/model/resources/amounts.js";

/** What the asks listed so far would take of quotas and limits, root's cluster left out. */
export class Promised {
  private readonly taken = new Map<Account, Amounts>();

  /** Where there is too little for a size besides what was taken; undefined: nowhere. */
  findFull({ accounts }: ApplicationEntry, { types, amounts }: Sum): Account | undefined {
    return accounts.find((account) => {
      if (account.max === null || account.isCluster) return false;
      const taken = this.taken.get(account);
      return types.some((type, i) => {
        return (taken?.[type] ?? 0) + (amounts[i] ?? 0) > roomAt(account, type);
      });
    });
  }

  /** Takes room on the way of an application to root, where anything is bounded. */
  take({ accounts }: ApplicationEntry, { types, amounts }: Sum): void {
    for (const account of accounts) {
      if (account.max === null || account.isCluster) continue;
      const taken = this.taken.get(account) ?? [];
      types.forEach((type, i) => {
        shift(taken, type, amounts[i] ?? 0);
      });
      this.taken.set(account, taken);
    }
  }
}
