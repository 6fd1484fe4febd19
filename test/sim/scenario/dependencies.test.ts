import { describe, expect, test } from "vitest";
import { slow } from "../../support/tiers.js";
import { complaintWith, workloadWith } from "./scenario-with.js";

/** For whom each job waits. */
function waitsOf(...applications: readonly string[]): Record<string, readonly string[]> {
  const { jobs } = workloadWith(applications);
  return Object.fromEntries(jobs.map((job) => [job.id, job.after?.jobs ?? []]));
}

describe("after", () => {
  test("equal counts pair up", () => {
    const first = "name: a, count: 2, members: 1";
    expect(waitsOf(first, "name: b, count: 2, members: 1, after: a")).toEqual({
      ...{ "a-1": [], "a-2": [] },
      ...{ "b-1": ["a-1"], "b-2": ["a-2"] },
    });
  });

  test("one waits for all, and all for one", () => {
    const [split, parts] = ["name: split, members: 1", "name: part, count: 2, members: 1"];
    expect(waitsOf("name: join, members: 1, after: part", `${parts}, after: split`, split)).toEqual(
      { join: ["part-1", "part-2"], "part-1": ["split"], "part-2": ["split"], split: [] },
    );
  });

  test("an entry that names itself runs in sequence", () => {
    expect(waitsOf("name: a, count: 3, members: 1, after: a")).toEqual({
      ...{ "a-1": [], "a-2": ["a-1"], "a-3": ["a-2"] },
    });
  });

  test("a list may name single copies, and duplicates are dropped", () => {
    const ten = "name: a, count: 10, members: 1";
    expect(waitsOf(ten, "name: b, members: 1, after: [a-02, a-10, a-02]")["b"]).toEqual([
      "a-02",
      "a-10",
    ]);
  });

  test("the think time belongs to the dependent job", () => {
    const { jobs } = workloadWith([
      "name: a, members: 1",
      "name: b, members: 1, after: a, thinkTime: 5m",
    ]);
    expect(jobs.map((job) => job.after)).toEqual([undefined, { jobs: ["a"], thinkMs: 300_000 }]);
  });

  const a = "name: a, members: 1";
  test.each([
    [
      "an unknown name",
      [a, "name: b, members: 1, after: c"],
      "3: applications.1.after: there is no",
    ],
    [
      "an unknown number",
      ["name: a, count: 2, members: 1, after: a-3"],
      "there is no application a-3",
    ],
    [
      "itself",
      ["name: a, members: 1, after: a"],
      "2: applications.0.after: a would wait for itself",
    ],
    ["one of its own", ["name: a, count: 2, members: 1, after: a-1"], "a-1 would wait for itself"],
    [
      "others that are not as many",
      ["name: a, count: 3, members: 1", "name: b, count: 2, members: 1, after: a"],
      "3: applications.1.after: there are 3 of a and 2 of b; copies are paired",
    ],
    [
      "a circle, and not who only stands behind it",
      [
        "name: last, members: 1, after: b",
        "name: b, count: 2, members: 1, after: [free, c]",
        "name: c, members: 1, after: b-1",
        "name: free, members: 1",
      ],
      "3: applications.1.after: in the end b waits for itself",
    ],
    ["a mapping", ["name: a, members: 1, after: { b: 1 }"], "must be a name or a list of names"],
  ])("%s is refused", (_, applications, message) => {
    expect(complaintWith(applications)).toContain(message);
  });

  test("L-25 a chain of 30,000 entries is followed, and a cycle in it found", slow, () => {
    const chain = Array.from(
      { length: 30_000 },
      (_, at) => `name: a${at}, members: 1, after: a${at + 1}`,
    );
    expect(complaintWith([...chain, "name: a30000, members: 1"])).toBe("");
    expect(complaintWith([...chain, "name: a30000, members: 1, after: a7"])).toContain(
      "waits for itself",
    );
  });

  test("L-25 dependencies are counted before they are expanded", slow, () => {
    const joins = Array.from({ length: 11 }, (_, at) => `name: j${at}, members: 1, after: a`);
    expect(complaintWith(["name: a, count: 100000, members: 1", ...joins])).toBe(
      "line 1: applications: wait for others 1100000 times in all, at most 1000000 are possible",
    );
  });
});
