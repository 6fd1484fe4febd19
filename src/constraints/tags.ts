import type { AskedMember } from "../core/contract/host.js";
import type { Book, Pod } from "./book.js";
import { findPodFault } from "./shape.js";

const tag = "ganger/pod";

/** Encodes a pod as the tags of an ask or allocation. */
export function podTags(
  pod: Pick<Pod, "namespace" | "labels" | "constraints" | "hostPorts">,
): Readonly<Record<string, string>> {
  return { [tag]: JSON.stringify(pod) };
}

/**
 * Creates a `Book` that reads each member's pod from the tags that `podTags` wrote. It is for
 * callers that keep no list of pods of their own.
 */
export function podsInTags(): Book {
  return { podOf: podInTags };
}

/** Whether a book reads pods from tags. The pod of a member can then never change. */
export function readsOnlyTags({ podOf }: Book): boolean {
  return podOf === podInTags;
}

const podsByTags = new WeakMap<AskedMember["tags"], Pod>();
/** Members of different jobs mostly have equal tags, and then share one pod and its compiled rules. */
const podsByText = new Map<string | undefined, Pod>();
const maxSharedPods = 1000;

function podInTags({ tags }: AskedMember): Pod {
  return podsByTags.getOrInsertComputed(tags, findSharedPod);
}

function findSharedPod(tags: AskedMember["tags"]): Pod {
  if (podsByText.size >= maxSharedPods) podsByText.clear();
  return podsByText.getOrInsertComputed(constraintTagIn(tags), readPod);
}

/** The text of the tag that `podTags` writes. */
export function constraintTagIn(tags: Readonly<Record<string, string>>): string | undefined {
  return tags[tag];
}

/**
 * Decodes the tag of `podTags`. An invalid tag makes the pod unschedulable, because its constraints
 * are unknown.
 */
export function readPod(text: string | undefined): Pod {
  if (text === undefined) return {};
  try {
    const pod: Pod = JSON.parse(text);
    const fault = findPodFault(pod);
    const { namespace, labels, constraints, hostPorts } = pod;
    if (fault === undefined) return { namespace, labels, constraints, hostPorts };
    return {
      unsupported: `the tag ${tag} is invalid at ${fault === "" ? "the top level" : fault}`,
    };
  } catch {
    return { unsupported: `the tag ${tag} is not JSON` };
  }
}
