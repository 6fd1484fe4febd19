import { unreachable } from "../core/base/fail.js";
import type { Millis } from "../core/base/time.js";
import type { AccountName } from "../core/model/queue/account-name.js";
import type { Change, Explanation } from "./explain/explanation.js";
import {
  count,
  quote,
  renderAmount,
  renderDuration,
  renderResources,
  renderSome,
} from "./render-amount.js";
import { boundOf, queue, renderObstacleAt } from "./render-obstacle.js";

/**
 * Describes why an ask is pending, which application uses most of what it needs, and what would
 * unblock it. Source: L-01, L-02.
 */
export function renderExplanation(explanation: Explanation): string {
  const { applicationID, allocationKey, obstacle } = explanation;
  const ask = `Ask ${quote(allocationKey)} of application ${quote(applicationID)}`;
  if (obstacle === null) return `${ask} is schedulable: ${renderPosition(explanation)}.`;
  const sentences = [
    `${ask} is pending: ${renderObstacleAt(obstacle, explanation.now)}.`,
    renderQueueHeadroom(explanation),
    renderLargestConsumer(explanation),
    renderRemedies(explanation),
  ];
  return sentences.filter((sentence) => sentence !== "").join(" ");
}

function renderPosition({ turn, queuePath }: Explanation): string {
  if (turn.isNext) return "it is next";
  if (turn.ahead === 0) return `it is first in ${queue(queuePath)}`;
  return `it is behind ${count(turn.ahead, "application")} in ${queue(queuePath)}`;
}

/** Present only if a user or group limit blocks the ask while its queue has headroom. */
function renderQueueHeadroom({ left, queuePath }: Explanation): string {
  if (left === null) return "";
  const amount = renderResources({ [left.resource]: left.amount }, [left.resource], "down");
  return `Queue ${queuePath} itself has ${amount} left.`;
}

function renderLargestConsumer({ holders: [largest] }: Explanation): string {
  if (largest === undefined) return "";
  const { applicationID, resources } = largest;
  return `Largest consumer: ${quote(applicationID)} (${renderResources(resources)}).`;
}

function renderRemedies({ remedies, obstacle, now }: Explanation): string {
  const alternatives = remedies.map(({ changes }) =>
    changes.map((change) => renderChange(change, now)).join(" and "),
  );
  if (alternatives.length > 0) return `To unblock it, ${alternatives.join(", or ")}.`;
  if (obstacle?.kind !== "earlier-gang") return "";
  return `Check why ${quote(obstacle.applicationID)} is pending.`;
}

function renderChange(change: Change, now: Millis | undefined): string {
  switch (change.kind) {
    case "raise-max": {
      const { at, resource, by, to } = change;
      const more = renderResources({ [resource]: by });
      return `raise ${boundName(at)} by ${more} to ${renderAmount(resource, to)}`;
    }
    case "raise-max-applications":
      return `allow ${count(change.to, "application")} ${under(change.at)}`;
    case "add-nodes":
      return `add ${count(change.count, "node")} with ${renderResources(change.shape)}`;
    case "provide-node":
      return `register node ${quote(change.nodeID)} with at least ${renderResources(change.shape)}`;
    case "end-application":
      return `stop ${quote(change.applicationID)}`;
    case "wait":
      return now === undefined ? "wait" : `wait ${renderDuration(change.until - now)}`;
    case "start-queue":
      return `reactivate ${queue(change.path)}`;
    case "submit-asks":
      return `request the remaining ${renderResources(change.missing)} of its gang`;
    case "withdraw-asks":
      return `unblock or withdraw ${renderKeys(change.allocationKeys)}`;
    case "confirm-releases": {
      const keys = change.releases.map(({ allocationKey }) => allocationKey);
      return `confirm the release of ${renderKeys(keys)}`;
    }
    case "submit-again":
      return "resubmit it";
    default:
      return unreachable(change);
  }
}

function renderKeys(allocationKeys: readonly string[]): string {
  return renderSome(allocationKeys.map(quote), 3);
}

function boundName(at: AccountName): string {
  return at.kind === "queue" ? `the maximum of ${queue(at.path)}` : boundOf(at);
}

function under(at: AccountName): string {
  return `${at.kind === "queue" ? "in" : "under"} ${boundOf(at)}`;
}
