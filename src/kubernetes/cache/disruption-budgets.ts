import { matchesLabels } from "../../constraints/selectors.js";
import type { PodFacts } from "../objects/pods/read-pod.js";
import type { Budget } from "../objects/read-budget.js";
import { setOrDelete } from "./storage.js";

/** The PodDisruptionBudgets of a cluster. */
export class DisruptionBudgets {
  private readonly byNamespace = new Map<string, Map<string, Budget>>();

  /** Stores the budget with the key `namespace/name`; null deletes it. */
  set(key: string, budget: Budget | null): void {
    const [namespace = ""] = key.split("/");
    const budgets = this.byNamespace.get(namespace) ?? new Map<string, Budget>();
    setOrDelete(budgets, key, budget);
    if (budgets.size === 0) this.byNamespace.delete(namespace);
    else this.byNamespace.set(namespace, budgets);
  }

  countViolations(victims: readonly PodFacts[]): number {
    const used = new Map<Budget, number>();
    return victims.filter(({ namespace, name, labels, isLeaving }) => {
      const covering = [...(this.byNamespace.get(namespace)?.values() ?? [])].filter(
        ({ selector, disruptedPods }) =>
          !isLeaving && matchesLabels(selector, labels) && !disruptedPods.includes(name),
      );
      for (const budget of covering) used.set(budget, (used.get(budget) ?? 0) + 1);
      return covering.some((budget) => (used.get(budget) ?? 0) > budget.disruptionsAllowed);
    }).length;
  }
}
