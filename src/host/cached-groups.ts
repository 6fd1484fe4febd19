import type { Millis } from "../core/base/time.js";
import { type Clock, systemClock } from "./clock.js";

/** The names of a user's groups; undefined if there is no such user. */
export type UserGroups = readonly string[] | undefined;

/** The options of `cachedGroups`: the lifetimes of entries, and the size of the cache. */
export interface GroupCache {
  /** The clock by which entries expire. Default: the system clock. */
  readonly clock?: Clock;
  /** How long a user's groups are cached, in ms. Default: 300,000 (5 minutes). */
  readonly knownMs?: number;
  /** How long it is cached that a user is unknown, in ms. Default: 30,000. */
  readonly unknownMs?: number;
  /** The maximum number of entries; the oldest lookup is evicted first. Default: 10,000. */
  readonly most?: number;
}

interface Answer {
  readonly groups: Promise<UserGroups>;
  until: Millis;
}

/**
 * Caches a lookup of a user's groups. Concurrent calls for one user share one lookup. Errors reach
 * all of its callers and are not cached.
 *
 * @param lookUp  needs its own timeout
 */
export function cachedGroups(
  lookUp: (user: string) => UserGroups | Promise<UserGroups>,
  settings: GroupCache = {},
): (user: string) => Promise<UserGroups> {
  const { clock = systemClock, knownMs = 300_000, unknownMs = 30_000, most = 10_000 } = settings;
  const answers = new Map<string, Answer>();

  const ask = async (user: string): Promise<UserGroups> => {
    const groups = await lookUp(user);
    return groups && Object.freeze([...groups]);
  };

  return (user) => {
    const known = answers.get(user);
    if (known !== undefined && clock.now() < known.until) return known.groups;
    const answer: Answer = { groups: ask(user), until: Number.POSITIVE_INFINITY };
    answers.delete(user);
    answers.set(user, answer);
    for (const oldest of answers.keys()) {
      if (answers.size <= most) break;
      answers.delete(oldest);
    }
    answer.groups.then(
      (groups) => {
        answer.until = clock.now() + (groups === undefined ? unknownMs : knownMs);
      },
      () => {
        if (answers.get(user) === answer) answers.delete(user);
      },
    );
    return answer.groups;
  };
}
