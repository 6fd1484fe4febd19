import type { Obstacle } from "../../../core/model/obstacle.js";
import type { AccountName } from "../../../core/model/queue/account-name.js";
import { isBelow, rootPath } from "../../../core/model/queue/tree.js";
import { amountOf } from "../../../core/model/resources/resources.js";
import type { MayName } from "../../../query/render-obstacle.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import { quote } from "../../objects/parsing/quote.js";

/**
 * Names a terminating pod that still uses the quota which an ask lacks, preferably one of the ask's
 * own application. To the core it is an allocation like any other.
 */
export function terminatingPodFinder(
  book: ClusterBook,
): (applicationID: string, obstacle: Obstacle, mayName: MayName) => string | undefined {
  const terminating = [...book.pods.values()].flatMap(({ facts, inCore, application }) => {
    if (!facts.isLeaving || inCore.as !== "allocation") return [];
    const submission = book.partition?.applications.get(application?.id ?? "")?.submission;
    return submission ? { facts, submission } : [];
  });
  /** The name of one pod of each application that uses a resource of a queue, user or group. */
  const listCharged = ({ kind, path, name }: AccountName, type: string) => {
    const charged = new Map<string, string>();
    for (const { facts, submission } of terminating) {
      const { id, queue, user, groups } = submission;
      if (charged.has(id) || amountOf(facts.resources, type) === 0 || !isBelow(queue, path))
        continue;
      if (name === null || (kind === "user" ? [user] : groups).includes(name))
        charged.set(id, `${facts.namespace}/${facts.name}`);
    }
    return charged;
  };
  const known = new Map<string, ReadonlyMap<string, string>>();
  return (applicationID, obstacle, mayName) => {
    if (!("resource" in obstacle)) return undefined;
    const { kind, path, name } = obstacle.at;
    if (kind === "queue" && path === rootPath) return undefined;
    const key = JSON.stringify([kind, path, name, obstacle.resource]);
    const charged = known.getOrInsertComputed(key, () =>
      listCharged(obstacle.at, obstacle.resource),
    );
    const [owner = ""] = charged.has(applicationID) ? [applicationID] : charged.keys();
    const pod = charged.get(owner);
    if (pod && !mayName(owner)) return "a terminating pod of another tenant still counts";
    return pod && `the terminating pod ${quote(pod)} still counts`;
  };
}
