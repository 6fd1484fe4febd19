import type { Action } from "../cache/action.js";
import type { ClusterBook } from "../cache/cluster-book.js";
import type { Pod } from "../cache/entries.js";
import { isWanted } from "../cache/is-wanted.js";
import { toOneLine } from "../objects/parsing/quote.js";
import { findQueue, type WaitingPod } from "../reconcile/reports/waiting-pods.js";
import type { Shim } from "../reconcile/shim.js";
import type { ApiError } from "./api.js";

/**
 * Actions that keep failing and are being retried. The core has placed the affected pods, so it has
 * no pending reason for them.
 */
export class ApiFailures {
  private readonly reasons = new Map<Action, string>();

  /** Records a failed attempt, unless the server gave no response. */
  note(action: Action, { status, message }: ApiError): void {
    if (status !== null) this.reasons.set(action, message);
  }

  /**
   * Adds the pods that these failures block to a list of pending pods, replacing any other reason.
   */
  addTo(waiting: readonly WaitingPod[], { book, state }: Shim): readonly WaitingPod[] {
    const heldUp = new Map<string, WaitingPod>();
    for (const [action, reason] of this.reasons) {
      if (!isWanted(book, action)) {
        this.reasons.delete(action);
        continue;
      }
      const sentence = toOneLine(`the API server refuses ${whatIs(action)}: ${reason}`);
      for (const { facts } of heldUpBy(action, book)) {
        const { uid, namespace, name } = facts;
        const written = { kind: "api-refusal", sentence, wantsNode: false } as const;
        heldUp.set(uid, { uid, namespace, name, queue: findQueue(state, facts), ...written });
      }
    }
    if (heldUp.size === 0) return waiting;
    return [...waiting.filter(({ uid }) => !heldUp.has(uid)), ...heldUp.values()];
  }
}

function whatIs({ kind }: Action): string {
  return kind === "bind" ? "to bind it" : "a placeholder pod of its gang";
}

function heldUpBy(action: Action, { pods, applications }: ClusterBook): readonly Pod[] {
  if (action.kind === "bind") return [pods.get(action.pod.uid) ?? []].flat();
  if (action.kind !== "createPlaceholder") return [];
  const members = applications.get(action.owner.applicationID)?.members ?? [];
  return [...members].filter(({ facts }) => facts.nodeName === null);
}
