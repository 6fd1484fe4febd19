// A user gives either `members` and `each`, or a list of `taskGroups`. `taskGroupsOf` hides the
// difference, by treating the first form as one group named "members". For example, a launcher
// group of 1 member and a worker group of 4 make a job of 5, with `firstRank` 0 and 1.

import { must } from "../../core/base/fail.js";
import type { TopologyRequest } from "../../core/model/application/gang.js";
import { amountOf, type Resources, resourcesOf } from "../../core/model/resources/resources.js";
import { checkCount, checkOption, isRecord, isStringArray } from "../../host/option-checks.js";
import type { OptionNames, Warnings } from "../../protocol/warnings.js";
import { type Amounts, decodeAmounts } from "../amounts.js";

/** Equal members with one role in their job, such as its launcher or its workers. */
export interface TaskGroupOptions {
  /** The group's name, which is unique in the job. Its members get it as `member.taskGroup`. */
  readonly name: string;
  /** How many members the group has. Default 1. */
  readonly members?: number;
  /** The resources of each member. */
  readonly each: Amounts;
  /** Keeps this group within a rack or another domain, in addition to the job's `topology`. */
  readonly topology?: TopologyRequest;
  /**
   * The flavors that this group accepts, in place of the job's `flavors`. With exactly one, the
   * group may run on another flavor than the rest of the job.
   */
  readonly flavors?: readonly string[];
}

/** A validated task group. Its members have consecutive ranks in the job. Persisted as JSON. */
export interface TaskGroupSpec {
  readonly name: string;
  readonly firstRank: number;
  readonly members: number;
  readonly each: Resources;
  readonly topology?: TopologyRequest | undefined;
  readonly flavors?: readonly string[] | undefined;
}

/** The number and the sizes of a job's members. */
export interface JobSize {
  readonly members: number;
  /** The resources of each member. With task groups, the largest amount of each resource. */
  readonly each: Resources;
  /** Absent if the job was given as `members` and `each`. */
  readonly taskGroups?: readonly TaskGroupSpec[] | undefined;
}

/** The task groups of a job, which has at least one. */
export function taskGroupsOf({ taskGroups, members, each }: JobSize): readonly TaskGroupSpec[] {
  return taskGroups ?? [{ name: "members", firstRank: 0, members, each }];
}

/** The resources of all members of a job together. */
export function totalOf(job: JobSize): Resources {
  return combineAmounts(taskGroupsOf(job), (sum, amount, members) => sum + amount * members);
}

/** The task group of the member with this rank. */
export function taskGroupOf(job: JobSize, rank: number): TaskGroupSpec {
  const group = taskGroupsOf(job).find(({ firstRank, members }) => rank < firstRank + members);
  return must(group, "each rank is in a task group");
}

const optionNames: OptionNames<TaskGroupOptions> = {
  name: true,
  members: true,
  each: true,
  topology: true,
  flavors: true,
};

/** Validates `members` and `each`, or `taskGroups`. Throws a RangeError that names the option. */
export function decodeJobSize(
  options: { members?: number; each?: Amounts; taskGroups?: readonly TaskGroupOptions[] },
  warnings: Warnings,
  devices: readonly string[],
): JobSize {
  const given = options.taskGroups;
  if (given === undefined) return decodeMembers(options, "", devices);
  for (const name of ["members", "each"] as const) {
    checkOption(options[name] === undefined, name, "absent beside taskGroups", options[name]);
  }
  const isList = Array.isArray(given) && given.length > 0 && given.every(isRecord);
  checkOption(isList, "taskGroups", "a non-empty array of { name, members, each }", given);
  const taskGroups: TaskGroupSpec[] = [];
  let members = 0;
  for (const [i, group] of given.entries()) {
    warnings.checkOptions("task group", group, optionNames);
    const { name } = group;
    const isName =
      typeof name === "string" && name !== "" && taskGroups.every((other) => other.name !== name);
    checkOption(isName, `taskGroups[${i}].name`, "a unique, non-empty string", name);
    const size = decodeMembers(group, `taskGroups[${i}].`, devices);
    const topology =
      group.topology === undefined ? undefined : decodeTopology(group.topology, warnings);
    const flavors = decodeFlavors(`taskGroups[${i}].flavors`, group.flavors);
    taskGroups.push({ name, firstRank: members, ...size, topology, flavors });
    members += size.members;
  }
  checkCount("the sum of members", members, 1);
  return { members, each: combineAmounts(taskGroups, (a, b) => Math.max(a, b)), taskGroups };
}

/**
 * Reduces the groups to one amount per resource, such as the largest need or the total.
 *
 * @param combine  gets the result so far (at first 0), a group's amount per member, and its number
 *   of members
 */
function combineAmounts(
  groups: readonly TaskGroupSpec[],
  combine: (result: number, amount: number, members: number) => number,
): Resources {
  const types = [...new Set(groups.flatMap(({ each }) => Object.keys(each)))];
  const combined = (type: string): number =>
    groups.reduce((result, { each, members }) => combine(result, amountOf(each, type), members), 0);
  return resourcesOf(types.map((type) => [type, combined(type)]));
}

function decodeMembers(
  { members = 1, each: given }: Partial<TaskGroupOptions>,
  prefix: string,
  devices: readonly string[],
): JobSize {
  checkCount(`${prefix}members`, members, 1);
  const each = decodeAmounts(given, `${prefix}each`, devices);
  const needsResources = Object.values(each).some((amount) => amount > 0);
  checkOption(needsResources, `${prefix}each`, "above 0 in at least one resource", given);
  return { members, each };
}

/**
 * Checks that `flavors` is a list of strings, and copies it. Returns undefined, which means all
 * flavors, for an empty or absent list. The scheduler checks that the flavors exist.
 */
export function decodeFlavors(name: string, flavors: readonly string[] = []): string[] | undefined {
  checkOption(isStringArray(flavors), name, "an array of flavor names", flavors);
  return flavors.length === 0 ? undefined : [...flavors];
}

/**
 * Checks the types of a topology request, and copies it. The scheduler checks that the levels and
 * sizes agree.
 */
export function decodeTopology(topology: TopologyRequest, warnings: Warnings): TopologyRequest {
  checkOption(isRecord(topology), "topology", 'an object such as { required: "rack" }', topology);
  warnings.checkOptions("topology", topology, { required: true, preferred: true, segment: true });
  const { required, preferred, segment } = topology;
  const level = (name: string, key: unknown): string => {
    checkOption(typeof key === "string" && key !== "", `topology.${name}`, "a label key", key);
    return key;
  };
  if (segment !== undefined) {
    checkOption(isRecord(segment), "topology.segment", "{ size, required }", segment);
    warnings.checkOptions("topology.segment", segment, { size: true, required: true });
    checkCount("topology.segment.size", segment.size, 1);
  }
  return {
    ...(required !== undefined && { required: level("required", required) }),
    ...(preferred !== undefined && { preferred: level("preferred", preferred) }),
    ...(segment && {
      segment: { size: segment.size, required: level("segment.required", segment.required) },
    }),
  };
}
