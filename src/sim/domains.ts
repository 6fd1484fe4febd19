import type { SchedulerConfig } from "../core/model/config.js";

/** The number of nodes per domain, by topology level: `{ block: 16, rack: 4 }`. */
type DomainSizes = Readonly<Record<string, number>>;

/** Puts consecutive nodes into domains called `rack-1`, `rack-2`, ... across all node kinds. */
export class DomainNumbering {
  private readonly last = new Map<string, number>();

  /**
   * The attributes of the next node.
   *
   * @param index  the node's position within its kind; each kind starts new domains
   */
  next(sizes: DomainSizes, index: number): Record<string, string> {
    const attributes = Object.entries(sizes).map(([level, size]) => {
      if (index % size === 0) this.last.set(level, (this.last.get(level) ?? 0) + 1);
      return [level, `${level.slice(level.lastIndexOf("/") + 1)}-${this.last.get(level)}`];
    });
    return Object.fromEntries(attributes);
  }
}

/** Describes a level whose domains do not divide those of the next wider level. */
export function findNestingError(sizes: DomainSizes): string | undefined {
  const levels = widestFirst(sizes);
  for (const [at, [level, size]] of levels.entries()) {
    const [wider, widerSize] = levels[at - 1] ?? [level, size];
    if (widerSize % size === 0) continue;
    return `the ${widerSize} nodes of a ${wider} must be a multiple of the ${size} of a ${level}`;
  }
  return undefined;
}

/** The levels that all node kinds with a topology share, widest first. */
export function levelsOf(
  kinds: readonly { readonly domains?: DomainSizes | undefined }[],
): string[] {
  const all = kinds.map(({ domains = {} }) => domains).filter((own) => Object.keys(own).length > 0);
  const levels = widestFirst(all[0] ?? {}).map(([level]) => level);
  return levels.filter((level) => all.every((own) => Object.hasOwn(own, level)));
}

/** Gives these levels to the partitions that list none. */
export function withTopologyLevels(
  config: SchedulerConfig,
  topologyLevels: readonly string[] = [],
): SchedulerConfig {
  if (topologyLevels.length === 0) return config;
  return {
    ...config,
    partitions: config.partitions.map((partition) => ({ topologyLevels, ...partition })),
  };
}

function widestFirst(sizes: DomainSizes): [string, number][] {
  return Object.entries(sizes).sort(([, a], [, b]) => b - a);
}
