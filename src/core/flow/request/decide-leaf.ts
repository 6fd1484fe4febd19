import type { PartitionEntry, QueueEntry } from "../../index/entries.js";
import { findUp } from "../../index/queues/find-up.js";
import { allows } from "../../model/queue/acl.js";
import { childPath, recoveryPath, rootPath } from "../../model/queue/tree.js";
import type { Submitter } from "../../policy/placement/rule-kinds.js";
import { runRule } from "../../policy/placement/run-rule.js";
import { type Refusal, refusal } from "../messages/refusal.js";
import { nearestQueue } from "../queue/nearest-queue.js";

/**
 * The submitter, and whether the application is forced because it is already running. Source:
 *
 */
export interface Applicant extends Submitter {
  readonly applicationID: string;
  readonly forced: boolean;
}

/** The fallback if no rule matches. It is never created for this purpose. Source: Q-154. */
const lastResort = childPath(rootPath, "default");

/**
 * Chooses an application's leaf, or rejects it. Tries the placement rules in order, then the
 * recovery queue for forced applications, then `root.default`. Source.
 */
export function decideLeaf(partition: PartitionEntry, applicant: Applicant): string | Refusal {
  const kindOf = (path: string) => partition.queues.get(path)?.settings.kind;
  const passed: string[] = [];
  for (const rule of partition.placementRules) {
    const answer = runRule(rule, applicant, kindOf);
    if (answer.kind === "error") return cannotPlace(applicant, answer.detail);
    if (answer.kind === "nothing") continue;
    const obstacle = findObstacle(partition, answer.path, applicant);
    if (obstacle === undefined) return answer.path;
    passed.push(`${answer.path} (${obstacle})`);
  }
  if (applicant.forced) return recoveryPath;
  if (partition.queues.has(lastResort)) {
    const obstacle = findObstacle(partition, lastResort, applicant);
    if (obstacle === undefined) return lastResort;
    passed.push(`${lastResort} (${obstacle})`);
  }
  const led = passed.length === 0 ? "no rule gave a queue" : `skipped ${passed.join(", ")}`;
  return cannotPlace(applicant, `application rejected: no placement rule matched, ${led}`);
}

/**
 * Why a path is unusable, or undefined. An existing queue must be an active leaf that allows the
 * user; a missing one needs an ancestor that allows the user. Source: Q-152.
 */
function findObstacle(
  partition: PartitionEntry,
  path: string,
  applicant: Applicant,
): string | undefined {
  const queue = partition.queues.get(path);
  if (queue !== undefined && queue.settings.kind === "parent") return "it is a parent";
  if (!maySubmit(queue ?? nearestQueue(partition, path), applicant)) {
    return `submit access of ${applicant.user} is denied`;
  }
  return queue?.state === "Draining" ? "it is marked for deletion" : undefined;
}

/** Whether an ACL of the queue or an ancestor allows the submitter. Source: Q-127. */
function maySubmit(lowest: QueueEntry, { user, groups }: Applicant): boolean {
  const lets = ({ settings: { submitAcl, adminAcl } }: QueueEntry) =>
    allows(submitAcl, user, groups) || allows(adminAcl, user, groups);
  return findUp(lowest, lets) !== undefined;
}

function cannotPlace({ applicationID, queueName }: Applicant, why: string): Refusal {
  const asked = queueName === "" ? "no queue" : JSON.stringify(queueName);
  const detail = `failed to place application ${applicationID}: ${why}; asked for ${asked}`;
  return refusal("PLACEMENT_FAILED", detail);
}
