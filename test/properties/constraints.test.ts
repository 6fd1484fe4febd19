import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  type Constraints,
  constraintsHost,
  type Machine,
  type Pod,
} from "../../src/constraints/index.js";
import { obstacles } from "../../src/query/obstacles.js";
import { aGang, aPlaceholder, aRelease } from "../../src/testing/index.js";
import { Cluster } from "../constraints/cluster.js";
import { mayStand, type Standing } from "../constraints/plain-rules.js";
import { explainedAsks, pendingAsks } from "../support/explain-all.js";
import { checkProperty, sampled } from "../support/tiers.js";

const oneOf = fc.constantFrom;
const labels = fc.record({ app: oneOf("web", "db") });
const term = fc.record({
  topologyKey: oneOf("zone", "host"),
  labelSelector: fc.record({ matchLabels: labels }),
});

const constraints: fc.Arbitrary<Constraints> = fc.oneof(
  fc.constant({}),
  fc.record({ nodeSelector: fc.record({ zone: oneOf("a", "b", "c") }) }),
  fc.constant({ tolerations: [{ key: "gpu", operator: "Exists" }] }),
  term.map((each) => ({
    affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [each] } },
  })),
  fc.array(term, { minLength: 1, maxLength: 2 }).map((each) => ({
    affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: each } },
  })),
  fc.record({
    topologySpreadConstraints: fc.array(
      fc.record({
        topologyKey: oneOf("zone", "host"),
        maxSkew: oneOf(1, 2),
        minDomains: oneOf(1, 3),
        whenUnsatisfiable: oneOf("DoNotSchedule", "DoNotSchedule", "ScheduleAnyway"),
        labelSelector: fc.record({ matchLabels: labels }),
      }),
      { minLength: 1, maxLength: 2 },
    ),
  }),
);

const pod: fc.Arbitrary<Pod> = fc.record({ labels, constraints });

const machine: fc.Arbitrary<Machine> = fc.record({
  labels: fc.record({ zone: oneOf("a", "b", "c") }, { requiredKeys: [] }),
  taints: fc.constantFrom([], [], [{ key: "gpu", effect: "NoSchedule" }]),
});

type Step =
  | { readonly kind: "pods"; readonly pod: Pod; readonly count: number }
  | { readonly kind: "gang"; readonly pod: Pod; readonly count: number }
  | { readonly kind: "end"; readonly which: number };

const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({ kind: oneOf("pods"), pod, count: fc.integer({ min: 1, max: 4 }) }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ kind: oneOf("gang"), pod, count: fc.integer({ min: 2, max: 4 }) }),
  },
  { weight: 2, arbitrary: fc.record({ kind: oneOf("end"), which: fc.nat(20) }) },
);

/** So many members have room on a node. */
const room = 4;

/** Plays calls beside plain lists of who stands where, and holds every answer against these. */
function play(
  machines: readonly Machine[],
  calls: readonly (readonly Step[])[],
  profile: string,
): void {
  const nodes = Object.fromEntries(
    machines.map((each, i) => [`n${i}`, { ...each, labels: { host: `n${i}`, ...each.labels } }]),
  );
  const options = { profile, choices: { startGate: "fit" } } as const;
  const cluster = new Cluster(nodes, options, `m=${room}`);
  const standing = new Map<string, Standing & { readonly app: string }>();
  const podOf = (key: string) => cluster.podOf({ key }) ?? {};
  const mayGo = (key: string, nodeID: string) =>
    mayStand(podOf(key), nodeID, nodes, [...standing.values()]);

  calls.forEach((steps, i) => {
    for (const [n, each] of steps.entries()) take(cluster, each, `${i}-${n}`, standing);
    cluster.schedule();
    for (const { applicationID: app, allocationKey: key, nodeID } of cluster.placed) {
      expect([key, nodeID, mayGo(key, nodeID)]).toEqual([key, nodeID, true]);
      standing.set(key, { app, pod: podOf(key), nodeID });
    }
    const waiting = obstacles(cluster.state, cluster.host);
    expect(explainedAsks(waiting)).toEqual(pendingAsks(cluster.state));
    expect(obstacles({ ...cluster.state }, constraintsHost(cluster))).toEqual(waiting);
    for (const { applicationID, allocationKey: key } of waiting) {
      if (applicationID !== "x") continue;
      const free = Object.keys(nodes).filter(
        (id) => [...standing.values()].filter(({ nodeID }) => nodeID === id).length < room,
      );
      expect([key, free.filter((id) => mayGo(key, id))]).toEqual([key, []]);
    }
  });
}

function take(
  cluster: Cluster,
  each: Step,
  i: string,
  standing: Map<string, { readonly app: string }>,
): void {
  if (each.kind === "end") {
    const [key, { app } = { app: "" }] = [...standing][each.which % (standing.size || 1)] ?? [];
    if (key === undefined) return;
    standing.delete(key);
    cluster.request(aRelease(app, key));
    return;
  }
  const keys = Array.from({ length: each.count }, (_, n) => `p-${i}-${n}`);
  if (each.kind === "pods") {
    for (const key of keys) cluster.ask(key, each.pod);
    return;
  }
  cluster.request(aGang(`g-${i}`, `m=${each.count}`));
  for (const key of keys) {
    cluster.know(key, each.pod).request(aPlaceholder(`g-${i}`, key, "m=1", "tg"));
  }
}

test(
  "C-88 no allocation violates a constraint, and no schedulable ask waits",
  sampled,
  async () => {
    const machines = fc.array(machine, { minLength: 1, maxLength: 5 });
    const calls = fc.array(fc.array(step, { maxLength: 4 }), { minLength: 1, maxLength: 6 });
    const profile = fc.constantFrom("modern", "batch");
    await checkProperty(fc.property(machines, calls, profile, play), { numRuns: 300, seed: 2026 });
  },
);
