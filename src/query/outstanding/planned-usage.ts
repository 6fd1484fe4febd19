import type { Account, ApplicationEntry } from "../../core/index/entries.js";
import { roomAt } from "../../core/index/scarcity.js";
import { type Amounts, type Sum, shift } from "../../core/model/resources/amounts.js";

/** The quota that the asks listed so far would use. The cluster capacity is ignored. */
export class PlannedUsage {
  private readonly taken = new Map<Account, Amounts>();

  /** The first quota scope without headroom for a size on top of the planned usage. */
  findFull({ accounts }: ApplicationEntry, { types, amounts }: Sum): Account | undefined {
    return accounts.find((account) => {
      if (account.max === null || account.isCluster) return false;
      const taken = this.taken.get(account);
      return types.some((type, i) => {
        return (taken?.[type] ?? 0) + (amounts[i] ?? 0) > roomAt(account, type);
      });
    });
  }

  /** Adds a size to each bounded quota scope of an application. */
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
