import type { ScenarioError } from "./text.js";

/** A list entry that expands to `count` copies. */
interface Entry {
  readonly name: string;
  readonly count?: number | undefined;
}

interface Found {
  /** The index of the entry. */
  readonly at: number;
  readonly ids: readonly string[];
}

/** Resolves a name to all copies of an entry, or to one copy. */
export class NameIndex {
  private readonly byName = new Map<string, Found>();

  constructor(readonly entries: readonly Entry[]) {
    for (const [at, entry] of entries.entries()) {
      this.byName.set(entry.name, { at, ids: idsOf(entry) });
    }
  }

  /** Looks up `gpu` or `gpu-3`. */
  find(name: string): Found | undefined {
    const whole = this.byName.get(name);
    if (whole !== undefined) return whole;
    const [, stem = "", number] = /^(.+)-([0-9]+)$/.exec(name) ?? [];
    const found = this.byName.get(stem);
    return found?.ids[Number(number) - 1] === name ? { at: found.at, ids: [name] } : undefined;
  }

  idsOf(entry: Entry): readonly string[] {
    return this.byName.get(entry.name)?.ids ?? [];
  }

  /** Finds the first entry that repeats a name or id. */
  findDuplicate(list: string): ScenarioError | undefined {
    const seen = new Set<string>();
    for (const [at, entry] of this.entries.entries()) {
      const names = [entry.name, ...idsOf(entry)];
      const duplicate = [...new Set(names)].find((name) => seen.has(name));
      if (duplicate !== undefined)
        return { path: [list, at], message: `the name ${duplicate} is used twice` };
      for (const name of names) seen.add(name);
    }
    return undefined;
  }
}

function idsOf({ name, count = 1 }: Entry): string[] {
  if (count === 1) return [name];
  const digits = String(count).length;
  return Array.from(
    { length: count },
    (_, at) => `${name}-${String(at + 1).padStart(digits, "0")}`,
  );
}
