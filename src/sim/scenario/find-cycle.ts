/**
 * Finds an entry on a dependency cycle. `before` lists the indexes of each entry's dependencies,
 * without its own.
 */
export function findCycle(before: readonly (readonly number[])[]): number | undefined {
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

  const stays = (at: number) => (waiting[at] ?? 0) > 0;
  const seen = new Set<number>();
  let at = [...before.keys()].find(stays);
  while (at !== undefined && !seen.has(at)) {
    seen.add(at);
    at = before[at]?.find(stays);
  }
  return at;
}
