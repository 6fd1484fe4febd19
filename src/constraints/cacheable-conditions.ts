import type { Conditions } from "../core/contract/host.js";

/**
 * Conditions whose `cacheKey` is computed on demand. As a getter of a class, it is not copied by
 * `{ ...conditions, refuse }`, where it would vouch for a filter that it does not know. The same
 * holds for `ignoresLabels`.
 */
export class CacheableConditions implements Conditions {
  readonly key: string;
  readonly heeds: Conditions["heeds"];
  readonly ignoresMembers: Conditions["ignoresMembers"];
  readonly refuse: Conditions["refuse"];
  readonly score: Conditions["score"];
  declare readonly assign: Conditions["assign"];
  readonly #ignoresLabels: Conditions["ignoresLabels"];
  readonly #findCacheKey: () => string | undefined;

  constructor(conditions: Conditions, findCacheKey: () => string | undefined) {
    this.key = conditions.key;
    this.heeds = conditions.heeds;
    this.ignoresMembers = conditions.ignoresMembers;
    this.#ignoresLabels = conditions.ignoresLabels;
    this.refuse = conditions.refuse;
    this.score = conditions.score;
    if (conditions.assign !== undefined) this.assign = conditions.assign;
    this.#findCacheKey = findCacheKey;
  }

  get ignoresLabels(): boolean | undefined {
    return #ignoresLabels in this ? this.#ignoresLabels : undefined;
  }

  /** Undefined through a proxy or a derived object, which may also replace `refuse`. */
  get cacheKey(): string | undefined {
    return #findCacheKey in this ? this.#findCacheKey() : undefined;
  }
}
