import { describe, expect, test } from "vitest";
import { advance } from "../../../../src/core/advance.js";
import type { Conditions, HostCallbacks, Site } from "../../../../src/core/contract/host.js";
import type { Request } from "../../../../src/core/contract/input.js";
import { createState } from "../../../../src/core/create-state.js";
import {
  aConfig,
  aGang,
  aNode,
  anApplication,
  anAsk,
  aPlaceholder,
} from "../../../../src/testing/index.js";

const times = <T>(count: number, make: (i: number) => T) =>
  Array.from({ length: count }, (_, i) => make(i));
const nodes = (count: number) => times(count, (i) => aNode(`n${i}`, "m=10"));
const asks = (count: number, prefix: string) =>
  times(count, (i) => anAsk("x", `${prefix}-${i}`, "m=1"));

/** A host that counts what it is asked. */
class Counting {
  questions = 0;
  looks = 0;
  readonly host: HostCallbacks;

  constructor(conditionsFor: (key: string) => Partial<Conditions> | null) {
    this.host = {
      conditionsOf: ({ key }) => {
        this.questions += 1;
        const conditions = conditionsFor(key);
        if (conditions === null) return null;
        const refuse = (site: Site) => {
          this.looks += 1;
          return conditions.refuse?.(site);
        };
        return { key: "all alike", ...conditions, refuse };
      },
    };
  }

  /** The members that one call places: `key@node`. */
  place(requests: readonly Request[], profile: "classic" | "modern" = "modern"): readonly string[] {
    const start = createState({ config: aConfig(), profile, choices: { startGate: "fit" } });
    const { response } = advance(
      start,
      { requests: [anApplication("x"), ...requests] },
      0,
      this.host,
    );
    return response.newAllocations.map(({ allocationKey, nodeID }) => `${allocationKey}@${nodeID}`);
  }
}

describe("C-88 node filters that are requested once per ask", () => {
  test("an ask without any is one question, however many nodes there are", () => {
    const counting = new Counting(() => null);
    expect(counting.place([...nodes(100), ...asks(50, "k")])).toHaveLength(50);
    expect(counting).toMatchObject({ questions: 50, looks: 0 });
  });

  test("if one ask fails on every node, equivalent asks are not tried", () => {
    const looks = [5, 500].map((count) => {
      const counting = new Counting((key) =>
        key.startsWith("no") ? { refuse: () => "no" } : null,
      );
      const placed = counting.place([...nodes(100), ...asks(count, "no"), ...asks(50, "yes")]);
      expect(placed).toHaveLength(50);
      return counting.looks;
    });
    // Among all asks, then as the first of its kind, and again when its application has started.
    expect(looks).toEqual([300, 300]);
  });

  test("with a requeue hint, the first is retried after each placement", () => {
    const refuse = ({ members }: Site) => (members.length < 2 ? "too lonely" : undefined);
    const counting = new Counting((key) =>
      key.startsWith("late") ? { refuse, heeds: () => true } : null,
    );
    const placed = counting.place([...nodes(3), ...asks(2, "late"), ...asks(3, "soon")]);
    expect(placed).toEqual(["soon-0@n0", "soon-1@n0", "late-0@n0", "late-1@n0", "soon-2@n0"]);
  });

  test("placements that the hint ignores cause no retry", () => {
    const waits = { refuse: () => "no", heeds: ({ key }: { key: string }) => key === "yes-7" };
    const looks = [10, 50].map((count) => {
      const counting = new Counting((key) => (key.startsWith("no") ? waits : null));
      counting.place([...nodes(100), ...asks(3, "no"), ...asks(count, "yes")]);
      return counting.looks;
    });
    expect(looks).toEqual([400, 400]);
  });

  test("the node that scores best wins, the first in order among equals", () => {
    const best = (...ids: readonly string[]) => ({
      score: ({ id }: Site) => (ids.includes(id) ? 1 : 0),
    });
    const place = (conditions: Partial<Conditions>) =>
      new Counting(() => conditions).place([...nodes(4), anAsk("x", "k", "m=1")]);
    expect(place({})).toEqual(["k@n0"]);
    expect(place(best("n2", "n3"))).toEqual(["k@n2"]);
    expect(place({ ...best("n2"), refuse: ({ id }) => (id === "n2" ? "no" : undefined) })).toEqual([
      "k@n0",
    ]);
  });

  test("where one gang is rejected, those like it are not planned", () => {
    const looks = [5, 50].map((count) => {
      const counting = new Counting(() => ({ refuse: () => "no" }));
      const gangs = times(count, (n) => [
        aGang(`g-${n}`, "m=3"),
        ...times(3, (i) => aPlaceholder(`g-${n}`, `p-${i}`, "m=1", "tg")),
      ]);
      expect(counting.place([...nodes(10), ...gangs.flat()])).toEqual([]);
      return counting.looks;
    });
    expect(looks).toEqual([10, 10]);
  });

  test("filters see a gang's tentative placements, which are rolled back", () => {
    const refuse = ({ members }: Site) => (members.length > 0 ? "taken" : undefined);
    const gang = times(3, (i) => aPlaceholder("g", `p-${i}`, "m=1", "tg"));
    const place = (count: number) =>
      new Counting(() => ({ refuse })).place([...nodes(count), aGang("g", "m=3"), ...gang]);
    expect(place(3)).toEqual(["p-0@n0", "p-1@n1", "p-2@n2"]);
    expect(place(2)).toEqual([]);
  });
});
