import { describe, expect, test } from "vitest";
import { aPlan, type Crowd } from "./a-plan.js";

/** `a0 root.a n1 v=1`, `a1 ...`: the last is the newest. */
function several(count: number, name: string, rest: string): string[] {
  return Array.from({ length: count }, (_, i) => `${name}${i} ${rest}`);
}

const n1 = ["n1 v=12"];

const plain: Crowd = {
  queues: ["root.p max v=12", "root.p.q1 guaranteed v=5", "root.p.q2 guaranteed v=5"],
  nodes: n1,
  held: [...several(10, "a", "root.p.q1 n1 v=1"), ...several(2, "b", "root.p.q2 n1 v=1")],
  ask: "root.p.q2 v=1",
};

const examples: readonly [string, Crowd, string][] = [
  [
    "C-163 C-168 C-169 C-179 A: the newest of a queue above its guarantee goes, and no other",
    plain,
    "n1: a9",
  ],
  [
    "C-163 A: an ask beyond the guarantee takes nobody",
    { ...plain, ask: "root.p.q2 v=4" },
    "guarantee",
  ],
  [
    "C-150 B: modern, the last victim may take its queue below its guarantee",
    {
      queues: ["root.a guaranteed v=10", "root.b guaranteed v=10"],
      nodes: n1,
      held: several(3, "a", "root.a n1 v=4"),
      ask: "root.b v=4",
    },
    "n1: a2",
  ],
  [
    "C-181 C-189 C: with several types the ask fits afterwards",
    {
      queues: ["root.a", "root.b guaranteed v=10 m=1000"],
      nodes: ["n1 v=4 m=100"],
      held: ["v2 root.a n1 v=1 m=90", "v1 root.a n1 v=3 m=10"],
      ask: "root.b v=2 m=100",
    },
    "n1: v1 v2",
  ],
  [
    "C-190 D: a type of which nothing is wanted makes no difference",
    {
      queues: ["root.a", "root.b guaranteed v=10"],
      nodes: ["n1 v=4"],
      held: several(4, "v", "root.a n1 v=1"),
      ask: "root.b v=1 gpu=0",
    },
    "n1: v3",
  ],
  [
    "C-163 E: a type that the guarantee does not name is not looked at",
    {
      queues: ["root.a", "root.b guaranteed v=10"],
      nodes: ["n1 v=1 gpu=1"],
      held: ["a0 root.a n1 v=1 gpu=1"],
      ask: "root.b gpu=1",
    },
    "n1: a0",
  ],
  [
    "C-168 F: one that is too large is passed over",
    {
      queues: ["root.a", "root.b guaranteed v=4"],
      nodes: n1,
      held: ["old4 root.a n1 v=4", "new8 root.a n1 v=8"],
      ask: "root.b v=4",
    },
    "n1: old4",
  ],
  [
    "C-155 C-157 C-161 G: priorities count from fence to fence",
    {
      queues: [
        "root.high offset=100",
        "root.high.h guaranteed v=10",
        "root.low offset=-100",
        "root.low.l",
        "root.fen fence offset=50",
        "root.fen.f1",
        "root.fen2 fence offset=150",
        "root.fen2.f2",
        "root.norm",
      ],
      nodes: ["n1 v=30"],
      held: [
        "l5 root.low.l n1 v=5 priority=5",
        "l300 root.low.l n1 v=5 priority=300",
        "f999 root.fen.f1 n1 v=5 priority=999",
        "f0 root.fen2.f2 n1 v=5",
        "n100 root.norm n1 v=5 priority=100",
        "n101 root.norm n1 v=5 priority=101",
      ],
      ask: "root.high.h v=10",
    },
    "n1: n100 f999",
  ],
  [
    "C-166 H: who did not offer itself goes last, before it who made the others",
    {
      queues: ["root.a", "root.b guaranteed v=8"],
      nodes: ["n1 v=8"],
      held: [
        "in-old root.a n1 v=2",
        "in-new root.a n1 v=2",
        "in-made root.a n1 v=2 made",
        "out-new root.a n1 v=2 stays",
      ],
      ask: "root.b v=5",
    },
    "n1: in-new in-old in-made",
  ],
  [
    "C-168 I: who does not help is left alone",
    {
      queues: ["root.a", "root.b guaranteed v=10 m=100"],
      nodes: ["n1 v=10 m=100"],
      held: ["c2 root.a n1 v=4", "c1 root.a n1 v=6", "m root.a n1 m=50"],
      ask: "root.b v=8 m=1",
    },
    "n1: c1 c2",
  ],
  [
    "C-189 I: where several types are short, each gets its victim",
    {
      queues: ["root.a", "root.b guaranteed v=10 m=100"],
      nodes: ["n1 v=10 m=100"],
      held: ["c2 root.a n1 v=4", "c1 root.a n1 v=6", "m root.a n1 m=100"],
      ask: "root.b v=5 m=1",
    },
    "n1: m c1",
  ],
  [
    "C-158 C-160 J: siblings that share one guarantee take nothing from each other",
    {
      queues: ["root.region guaranteed v=10", "root.region.s1", "root.region.s2"],
      nodes: ["n1 v=8"],
      held: [
        ...several(4, "a", "root.region.s1 n1 v=1"),
        ...several(4, "b", "root.region.s2 n1 v=1"),
      ],
      ask: "root.region.s1 v=1",
    },
    "no-help",
  ],
  [
    "C-159 guarantees on a parent only: its leaves share what is left of it",
    {
      queues: [
        "root.t1 guaranteed v=6",
        "root.t1.x",
        "root.t1.y",
        "root.t2 guaranteed v=6",
        "root.t2.z",
      ],
      nodes: n1,
      held: [...several(5, "z", "root.t2.z n1 v=2"), "x0 root.t1.x n1 v=2"],
      ask: "root.t1.y v=2",
    },
    "n1: z4",
  ],
  [
    "C-162 a queue gives no more once it has what it is promised",
    {
      queues: ["root.a guaranteed v=2", "root.b guaranteed v=10"],
      nodes: ["n1 v=4"],
      held: several(2, "a", "root.a n1 v=2"),
      ask: "root.b v=4",
    },
    "no-help",
  ],
  [
    "C-172 M: the fewest victims count, not what they hold",
    {
      queues: ["root.a guaranteed v=2", "root.b guaranteed v=10"],
      nodes: ["n1 v=10", "n2 v=10"],
      held: ["big1 root.a n2 v=5", "big2 root.a n2 v=5", ...several(5, "s", "root.a n1 v=2")],
      ask: "root.b v=4",
    },
    "n2: big2",
  ],
  [
    "C-158 N: a queue within its guarantee is left alone",
    {
      queues: ["root.a guaranteed v=10", "root.c guaranteed v=5", "root.b guaranteed v=10"],
      nodes: ["n1 v=20"],
      held: [...several(4, "c", "root.c n1 v=3"), ...several(4, "a", "root.a n1 v=2")],
      ask: "root.b v=3",
    },
    "n1: c3",
  ],
];

describe("victims for an ask that fits no node", () => {
  test.each(examples)("%s", (_, crowd, plan) => {
    expect(aPlan(crowd)).toBe(plan);
  });
});

describe("victims for an ask that exceeds its headroom", () => {
  const full: Crowd = {
    queues: ["root.p max v=10", "root.p.c1 guaranteed v=5", "root.p.c2 guaranteed v=5"],
    nodes: ["n1 v=100"],
    held: several(2, "x", "root.p.c1 n1 v=5"),
    ask: "root.p.c2 v=5",
  };

  test("C-167 C-178 K: the newest that frees headroom, on any node", () => {
    expect(aPlan(full, false)).toBe("n1: x1");
  });

  test("C-178 C-180 a victim on another node frees only headroom", () => {
    const crowd: Crowd = {
      ...full,
      nodes: ["n1 v=5", "n2 v=4"],
      held: ["x0 root.p.c1 n1 v=3", "x1 root.p.c1 n1 v=2", "x2 root.p.c1 n2 v=4"],
      queues: ["root.p max v=9", "root.p.c1 guaranteed v=3", "root.p.c2 guaranteed v=5"],
      ask: "root.p.c2 v=3",
    };
    expect(aPlan(crowd, false)).toBe("n1: x0");
    const partly = { ...crowd, nodes: ["n1 v=9", "n2 v=4"] };
    expect(aPlan(partly, false)).toBe("n1: x2");
  });

  test("C-168 C-182 L: none, if their sizes do not fit the guarantee", () => {
    const crowd: Crowd = {
      queues: ["root.p max v=8", "root.p.c1 guaranteed v=2", "root.p.c2 guaranteed v=5"],
      nodes: ["n1 v=100"],
      held: several(4, "x", "root.p.c1 n1 v=2"),
      ask: "root.p.c2 v=5",
    };
    expect(aPlan(crowd, false)).toBe("short");
  });
});
