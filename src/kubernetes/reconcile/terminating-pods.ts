import type { Obstacle } from "../../core/model/obstacle.js";
import { isBelow, rootPath } from "../../core/model/queue/tree.js";
import { amountOf } from "../../core/model/resources/resources.js";
import type { ClusterBook } from "../cache/cluster-book.js";
import { quote } from "../objects/parsing/quote.js";

/**
 * Names a terminating pod that still uses the quota which an ask lacks, preferably one of the ask's
 * own application. To the core it is an allocation like any other.
 */
export function terminatingPodFinder({
  pods,
  partition,
}: ClusterBook): (applicationID: string, obstacle: Obstacle) => string | undefined {
  const terminating = [...pods.values()].flatMap(({ facts, held, application }) => {
    if (!facts.isLeaving || held.as !== "allocation") return [];
    const submission = partition?.applications.get(application?.id ?? "")?.submission;
    return submission ? { facts, submission } : [];
  });
  return (applicationID, obstacle) => {
    if (!("resource" in obstacle)) return undefined;
    const { kind, path, name } = obstacle.at;
    if (kind === "queue" && path === rootPath) return undefined;
    const charged = terminating.filter(
      ({ facts: { resources, ugi }, submission }) =>
        amountOf(resources, obstacle.resource) > 0 &&
        isBelow(submission.queue, path) &&
        (name === null || (kind === "user" ? [ugi.user] : ugi.groups)?.includes(name)),
    );
    const pod = charged.find(({ submission }) => submission.id === applicationID) ?? charged[0];
    if (pod === undefined) return undefined;
    return `the terminating pod ${quote(`${pod.facts.namespace}/${pod.facts.name}`)} still counts`;
  };
}
