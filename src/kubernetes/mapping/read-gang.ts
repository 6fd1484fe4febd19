import { defaultCaps } from "../../core/model/profile/caps.js";
import { areExact } from "../../core/model/resources/resources.js";
import { fieldKeys } from "./field-keys.js";
import { type Gang, maxMembers, type TaskGroup, totalOf } from "./gang.js";
import { findText, type Texts } from "./object-meta.js";
import { parseJson } from "./parse-json.js";
import { quote } from "./quote.js";
import type { Report } from "./read-amounts.js";
import { readPolicy } from "./read-policy.js";
import { readTaskGroup } from "./read-task-group.js";

/**
 * The gang that a pod announces for its application; null where it announces none. One that
 * anything is wrong with is refused as a whole, so that none runs half by accident.
 */
export function readGang(
  annotations: Texts | undefined,
  refuse: Report,
  warn: Report,
): Gang | null {
  const text = findText(annotations, fieldKeys.taskGroups);
  if (text === null) return null;
  const { taskGroups, faults } = known.get(text) ?? parseAndCache(text);
  const own = findText(annotations, fieldKeys.taskGroup);
  const isIn = own === null || taskGroups.some(({ name }) => name === own);
  const stray = isIn ? [] : [`the pod is of task group ${quote(own)}, which is not there.`];
  // What follows from the first fault is no news.
  const [fault] = [...faults, ...stray];
  if (fault !== undefined) refuse(`${fieldKeys.taskGroups}: ${fault}`);
  if (fault !== undefined || taskGroups.length === 0) return null;
  return { taskGroups, ...readPolicy(annotations, "Soft", warn) };
}

/** Task groups as a text has them, and what is wrong with it, in sentences. */
interface GroupsRead {
  readonly taskGroups: readonly TaskGroup[];
  readonly faults: readonly string[];
}

/** The latest texts that were read: each member of a gang says the same, at each of its changes. */
const known = new Map<string, GroupsRead>();
const maxCached = 100;

function parseAndCache(text: string): GroupsRead {
  const faults: string[] = [];
  const taskGroups = readTaskGroups(text, (fault) => faults.push(fault));
  const read = { taskGroups, faults };
  if (known.size >= maxCached) known.clear();
  known.set(text, read);
  return read;
}

function readTaskGroups(text: string, refuse: Report): readonly TaskGroup[] {
  const given = parseJson(text);
  if (!Array.isArray(given)) {
    refuse("expected a list of task groups in JSON.");
    return [];
  }
  const most = defaultCaps.taskGroups;
  if (given.length > most) {
    refuse(`${given.length} task groups are more than ${most}.`);
    return [];
  }
  const groups = given.flatMap((group: unknown) => readTaskGroup(group, refuse) ?? []);
  const names = new Set<string>();
  const twice = groups.find(({ name }) => names.size === names.add(name).size);
  if (twice !== undefined) refuse(`there are two task groups ${quote(twice.name)}.`);
  const members = groups.reduce((sum, { minMember }) => sum + minMember, 0);
  if (members > maxMembers) refuse(`${members} members are more than ${maxMembers}.`);
  if (!areExact(totalOf(groups))) refuse("all members together need more than can be counted.");
  return groups;
}
