import type { Action } from "./action.js";
import type { ClusterBook } from "./cluster-book.js";
import { findRemainder } from "./devices/claim-writes.js";

/** Whether an action is still needed: it has not been done, and no later change has voided it. */
export function isWanted(book: ClusterBook, action: Action): boolean {
  switch (action.kind) {
    case "bind":
    case "bindClaim": {
      const pod = book.pods.get(action.pod.uid);
      if (pod === undefined || pod.facts.nodeName !== null || pod.facts.hasEnded) return false;
      if (pod.inCore.as !== "allocation" || pod.inCore.nodeName !== action.nodeName) return false;
      // A pod in `bindings` has been placed anew since this binding was sent.
      if (action.kind === "bind") return !book.bindings.has(pod);
      const claim = book.storage.claims.get(action.claim.key);
      if (claim === undefined || claim.isBound || claim.selectedNode !== null) return false;
      return book.storage.volumes.get(action.volume?.name ?? "")?.claimKey === undefined;
    }
    case "reserveDevices":
    case "releaseDevices":
      return findRemainder(book, action) !== undefined;
    case "createPlaceholder": {
      const app = book.applications.get(action.owner.applicationID);
      const slot = app?.submission?.placeholders?.get(action.seat.name);
      if (slot === undefined || app?.placeholders.has(slot.name)) return false;
      return action.nodeName === null || action.nodeName === slot.nodeName;
    }
    case "delete":
    case "evict":
    case "fail":
      return book.pods.get(action.pod.uid)?.facts.hasEnded === false;
    case "warn":
      return true;
    case "report":
      return false;
  }
}
