import { podTags } from "../../constraints/index.js";
import type { Millis } from "../../core/base/time.js";
import type { Resources } from "../../core/model/resources/resources.js";
import type { Application } from "../../kubernetes/mapping/cluster-book.js";
import type { MemberPlan } from "../workload.js";

/** A member, there or yet to come. */
interface Wanted {
  readonly group: string;
  readonly size: Resources;
  readonly tags: Readonly<Record<string, string>>;
}

/**
 * The members of an application, those that are alike together: its pods, and those that its gang
 * announces and others will make, such as the executors of a driver.
 */
export function groupsOf(app: Application, runsForMs: Millis): readonly MemberPlan[] {
  const kinds = new Map<string, Wanted & { members: number }>();
  for (const member of [...podsOf(app), ...toComeIn(app)]) {
    const key = JSON.stringify(member);
    const kind = kinds.get(key) ?? { ...member, members: 0 };
    kind.members += 1;
    kinds.set(key, kind);
  }
  const names = new Set<string>();
  return [...kinds.values()].map(({ group, members, size, tags }) => {
    const name = names.has(group) ? `${group}-${names.size + 1}` : group;
    names.add(name);
    return { name, members, size, runsForMs, tags };
  });
}

function podsOf({ members }: Application): readonly Wanted[] {
  return [...members].map(({ facts }) => {
    const { taskGroupName, resources: size, namespace, labels, constraints, hostPorts } = facts;
    const tags = podTags({ namespace, labels, constraints, hostPorts });
    return { group: taskGroupName ?? "pod", size, tags };
  });
}

function toComeIn({ members, submission }: Application): readonly Wanted[] {
  const [first] = members;
  const namespace = first?.facts.namespace;
  const { gang, slots = [] } = submission?.plan ?? {};
  return slots.flatMap(({ taskGroupName, size }) => {
    const group = gang?.taskGroups.find(({ name }) => name === taskGroupName);
    if (group === undefined) return [];
    const { labels, constraints } = group;
    return [{ group: taskGroupName, size, tags: podTags({ namespace, labels, constraints }) }];
  });
}
