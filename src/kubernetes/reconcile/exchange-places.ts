import { isSame } from "../../core/model/resources/resources.js";
import { type ClusterBook, jobKeyOf } from "../cache/cluster-book.js";
import type { Application, ExpectedPod } from "../cache/entries.js";

/**
 * The core gives a replacement any held place of its size, but places are given up Job by Job. If
 * Jobs x and y have each lost a pod and x's replacement takes y's place, the remaining place would
 * be given up because x is complete. So y's lost pod inherits it.
 *
 * @param isHeld  whether the core still holds the place with a key
 */
export function exchangePlaces(
  book: ClusterBook,
  { expected, members }: Application,
  isHeld: (key: string) => boolean,
): void {
  if (expected === undefined) return;
  const taken = [...expected].filter(([key, pod]) => pod.isConfirmed && !isHeld(key));
  if (taken.length === 0) return;
  const left = [...expected].filter(([key]) => isHeld(key));
  const counts = new Map<string, number>();
  const add = ({ facts }: Pick<ExpectedPod, "facts">, count: number): void =>
    void counts.set(jobKeyOf(facts), (counts.get(jobKeyOf(facts)) ?? 0) + count);
  // A terminating member will have a place of its own.
  for (const pod of members) if (pod.held.as === "allocation") add(pod, 1);
  for (const [, pod] of left) add(pod, 1);
  const surplusOfJob = ({ facts }: ExpectedPod): number =>
    (counts.get(jobKeyOf(facts)) ?? 0) -
    (book.jobs.get(jobKeyOf(facts))?.size ?? Number.POSITIVE_INFINITY);
  for (const [key, spare] of left) {
    if (surplusOfJob(spare) <= 0) continue;
    const at = taken.findIndex(
      ([, pod]) => surplusOfJob(pod) < 0 && isSame(pod.facts.resources, spare.facts.resources),
    );
    const [, heir] = (at < 0 ? undefined : taken.splice(at, 1)[0]) ?? [];
    if (heir === undefined) continue;
    add(spare, -1);
    add(heir, 1);
    // The devices that are kept are those on the node of the place.
    expected.set(key, { ...heir, holds: spare.holds });
  }
}
