import { atMostInAll } from "../workload.js";
import type { NameIndex } from "./name-index.js";
import type { ScenarioApplication } from "./schema.js";
import type { ScenarioError } from "./text.js";

/** Jobs that an entry of `applications` waits for, from one name in its `after`. */
export interface Dependency {
  /** The index of the entry that must end first. */
  readonly at: number;
  readonly ids: readonly string[];
  /** Whether the entry names itself, so that its copies run in sequence. */
  readonly isOwn: boolean;
}

/** Resolves the dependencies of each entry, or returns the first error. */
export function readDependencies(
  applications: readonly ScenarioApplication[],
  names: NameIndex,
): (readonly Dependency[])[] | ScenarioError {
  const dependencies: Dependency[][] = [];
  let waits = 0;
  for (const [at, { name, count = 1, after = [] }] of applications.entries()) {
    const own: Dependency[] = [];
    for (const other of after) {
      const found = names.find(other);
      const refuse = (message: string) => ({ path: ["applications", at, "after"], message });
      if (found === undefined) return refuse(`there is no application ${other}`);
      const isOwn = found.at === at;
      const others = found.ids.length;
      if (isOwn && (count === 1 || others === 1)) return refuse(`${other} would wait for itself`);
      if (others > 1 && count > 1 && others !== count) {
        const rule = "copies are paired, so the counts must be equal";
        return refuse(`there are ${others} of ${other} and ${count} of ${name}; ${rule}`);
      }
      waits += Math.max(others, count);
      own.push({ at: found.at, ids: found.ids, isOwn });
    }
    dependencies.push(own);
  }
  if (waits > atMostInAll.members) {
    const most = `at most ${atMostInAll.members} are possible`;
    return { path: ["applications"], message: `wait for others ${waits} times in all, ${most}` };
  }
  return checkCycles(applications, dependencies) ?? dependencies;
}

/** The jobs that one copy of an entry waits for. */
export function jobsBefore(
  dependencies: readonly Dependency[],
  own: readonly string[],
  copy: number,
): string[] {
  const jobs = dependencies.flatMap(({ ids, isOwn }) => {
    if (isOwn) return own.slice(Math.max(0, copy - 1), copy);
    return own.length === 1 || ids.length === 1 ? ids : ids.slice(copy, copy + 1);
  });
  return [...new Set(jobs)];
}

function checkCycles(
  applications: readonly ScenarioApplication[],
  dependencies: readonly (readonly Dependency[])[],
): ScenarioError | undefined {
  const before = dependencies.map((own) =>
    own.filter((link) => !link.isOwn).map((link) => link.at),
  );
  const at = findCycle(before);
  if (at === undefined) return undefined;
  const name = applications[at]?.name;
  return { path: ["applications", at, "after"], message: `in the end ${name} waits for itself` };
}

/**
 * Finds an entry on a dependency cycle. `before` lists the indexes of each entry's dependencies,
 * without its own.
 */
function findCycle(before: readonly (readonly number[])[]): number | undefined {
  const waiting = before.map((others) => others.length);
  const behind: number[][] = before.map(() => []);
  for (const [at, others] of before.entries()) for (const other of others) behind[other]?.push(at);

  // After a topological sort, every remaining entry depends on another remaining one.
  const free = [...before.keys()].filter((at) => waiting[at] === 0);
  for (const gone of free) {
    for (const at of behind[gone] ?? []) {
      waiting[at] = (waiting[at] ?? 0) - 1;
      if (waiting[at] === 0) free.push(at);
    }
  }

  // A remaining entry may wait for a cycle without being on it, so the walk follows dependencies
  // until an entry repeats.
  const stays = (at: number) => (waiting[at] ?? 0) > 0;
  const seen = new Set<number>();
  let at = [...before.keys()].find(stays);
  while (at !== undefined && !seen.has(at)) {
    seen.add(at);
    at = before[at]?.find(stays);
  }
  return at;
}
