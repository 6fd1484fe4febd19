import { defaultCaps } from "../../../core/model/profile/caps.js";
import { areExact } from "../../../core/model/resources/resources.js";
import { fieldKeys } from "../parsing/field-keys.js";
import { findText, type Texts } from "../parsing/object-meta.js";
import { parseJson } from "../parsing/parse-json.js";
import { quote } from "../parsing/quote.js";
import type { Report } from "../parsing/read-amounts.js";
import { type Gang, maxMembers, type TaskGroup, totalOf } from "./gang.js";
import { readPolicy } from "./read-policy.js";
import { readTaskGroup } from "./read-task-group.js";

/**
 * Reads YuniKorn's task groups; null if there are none. Any error refuses the whole gang, so that
 * it cannot start in part.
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
  const stray = isIn ? [] : [`the pod names task group ${quote(own)}, which is not declared.`];
  // Later errors usually follow from the first.
  const [fault] = [...faults, ...stray];
  if (fault !== undefined) refuse(`${fieldKeys.taskGroups}: ${fault}`);
  if (fault !== undefined || taskGroups.length === 0) return null;
  return { taskGroups, ...readPolicy(annotations, "Soft", warn) };
}

interface GroupsRead {
  readonly taskGroups: readonly TaskGroup[];
  readonly faults: readonly string[];
}

/** The parsed annotations by their text. Every update of every member repeats the same text. */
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
    refuse(`${given.length} task groups exceed the limit of ${most}.`);
    return [];
  }
  const groups = given.flatMap((group: unknown) => readTaskGroup(group, refuse) ?? []);
  const names = new Set<string>();
  const twice = groups.find(({ name }) => names.size === names.add(name).size);
  if (twice !== undefined) refuse(`there are two task groups ${quote(twice.name)}.`);
  const members = groups.reduce((sum, { minMember }) => sum + minMember, 0);
  if (members > maxMembers) refuse(`${members} members exceed the limit of ${maxMembers}.`);
  if (!areExact(totalOf(groups))) refuse("the total requests of the gang are too large.");
  return groups;
}
