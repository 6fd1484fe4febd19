import { describe, expect, test } from "vitest";
import { cachedGroups, type GroupCache, type UserGroups } from "../../src/host/index.js";

const people: Readonly<Record<string, UserGroups>> = { ann: ["lab", "all"], bob: [] };

/** A cache over a lookup that writes down whom it was asked about. */
function aCache(settings: Partial<GroupCache> = {}) {
  const time = { now: 0 };
  const asked: string[] = [];
  const lookUp = async (user: string) => {
    asked.push(user);
    return people[user];
  };
  const clock = { now: () => time.now };
  return { time, asked, groupsOf: cachedGroups(lookUp, { clock, ...settings }) };
}

describe("Q-126 the groups of a user, as a host looks them up", () => {
  test.each([
    ["ann", 300_000],
    ["bob", 300_000],
    ["nobody", 30_000],
  ])("%s is asked about again after %d ms", async (user, span) => {
    const { time, asked, groupsOf } = aCache();
    for (const at of [0, span - 1, span, 2 * span - 1, 2 * span]) {
      time.now = at;
      expect(await groupsOf(user)).toEqual(people[user]);
    }
    expect(asked).toEqual([user, user, user]);
  });

  test("the lifetimes are configurable", async () => {
    const { time, asked, groupsOf } = aCache({ knownMs: 5, unknownMs: 0 });
    for (const user of ["ann", "ann", "nobody", "nobody"]) await groupsOf(user);
    time.now = 5;
    await groupsOf("ann");
    expect(asked).toEqual(["ann", "nobody", "nobody", "ann"]);
  });

  test("concurrent callers share one lookup, however long it takes", async () => {
    const { time, asked, groupsOf } = aCache();
    const first = groupsOf("ann");
    time.now = 1_000_000;
    expect(await Promise.all([first, groupsOf("ann")])).toEqual([people["ann"], people["ann"]]);
    time.now += 299_999;
    await groupsOf("ann");
    expect(asked).toEqual(["ann"]);
  });

  test("a failed lookup rejects all its callers and is not cached", async () => {
    const answers = [new Error("directory is down"), people["ann"]];
    const lookUp = () => {
      const answer = answers.shift();
      if (answer instanceof Error) throw answer;
      return answer;
    };
    const groupsOf = cachedGroups(lookUp);
    const waiting = await Promise.allSettled([groupsOf("ann"), groupsOf("ann")]);
    expect(waiting.map(({ status }) => status)).toEqual(["rejected", "rejected"]);
    expect(await groupsOf("ann")).toEqual(people["ann"]);
    expect(answers).toEqual([]);
  });

  test("a full cache evicts the oldest entry", async () => {
    const { asked, groupsOf } = aCache({ most: 2 });
    // That somebody has asked for an answer again makes it no younger.
    for (const user of ["ann", "bob", "nobody", "bob", "ann", "nobody", "bob"]) {
      await groupsOf(user);
    }
    expect(asked).toEqual(["ann", "bob", "nobody", "ann", "bob"]);
  });

  test("callers cannot modify a cached result", async () => {
    const { groupsOf } = aCache();
    expect(Object.isFrozen(await groupsOf("ann"))).toBe(true);
    expect(Object.isFrozen(people["ann"])).toBe(false);
  });
});
