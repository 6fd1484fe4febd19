/** Lists node names as Slurm does, such as `gpu-[01-04, 17], login`. */
export function renderHostlist(names: readonly string[]): string {
  const byPrefix = Map.groupBy(new Set(names), (name) => name.replace(/\d{1,9}$/, "\n"));
  const lists = [...byPrefix].map(([key, own]) => {
    if (own.length === 1) return own[0];
    const prefix = key.slice(0, -1);
    const numbers = own.map((name) => name.slice(prefix.length)).sort((a, b) => +a - +b);
    // Consecutive numbers have the same difference from their position.
    const runs = Map.groupBy(numbers.entries(), ([i, number]) => Number(number) - i);
    const ranges = [...runs.values()].map((run) =>
      [...new Set([run[0]?.[1], run.at(-1)?.[1]])].join("-"),
    );
    return `${prefix}[${ranges.join(", ")}]`;
  });
  return lists.join(", ");
}
