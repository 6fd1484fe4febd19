import { expect, test } from "vitest";
import type { Constraints, Pod } from "../../src/constraints/index.js";
import type { ProfileName } from "../../src/core/model/profile/profile.js";
import { obstacles } from "../../src/query/obstacles.js";
import { aGang, anAsk, aPlaceholder, aRelease } from "../../src/testing/index.js";
import { Cluster } from "./cluster.js";

const web = { labelSelector: { matchLabels: { app: "web" } } };
const apart: Constraints = {
  affinity: {
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: "host", ...web }],
    },
  },
};
const even: Constraints = {
  topologySpreadConstraints: [
    { topologyKey: "host", maxSkew: 1, whenUnsatisfiable: "DoNotSchedule", ...web },
  ],
};

const members = [0, 1, 2];

/** A gang of three on so many nodes. */
function gangOn(count: number, constraints: Constraints, profile: ProfileName): Cluster {
  const ids = Array.from({ length: count }, (_, i) => `n${i}`);
  const nodes = Object.fromEntries(ids.map((id) => [id, { labels: { host: id } }]));
  const cluster = new Cluster(nodes, { profile, choices: { startGate: "fit" } }, "m=2");
  cluster.request(aGang("g", "m=3"));
  const pod: Pod = { labels: { app: "web" }, constraints };
  for (const i of members) {
    cluster.know(`p-${i}`, pod).know(`r-${i}`, pod);
    cluster.request(aPlaceholder("g", `p-${i}`, "m=1", "tg"));
  }
  return cluster;
}

test.each<[string, ProfileName, Constraints]>([
  ["anti-affinity", "classic", apart],
  ["anti-affinity", "modern", apart],
  ["spread", "classic", even],
  ["spread", "modern", even],
])("%s does not apply between members and the placeholders they replace (%s)", (...row) => {
  const [, profile, constraints] = row;
  const cluster = gangOn(3, constraints, profile).schedule();
  const nodes = cluster.placed.map(({ nodeID }) => nodeID);
  expect([...nodes].sort()).toEqual(["n0", "n1", "n2"]);
  for (const i of members) {
    cluster.request(anAsk("g", `r-${i}`, "m=1", { taskGroupName: "tg" }));
  }
  cluster.schedule();
  for (const i of members) cluster.request(aRelease("g", `p-${i}`, "PLACEHOLDER_REPLACED"));
  cluster.schedule();
  expect(cluster.placed.map(({ nodeID }) => nodeID)).toEqual(nodes);
});

test("a gang whose anti-affinity cannot be met holds nothing, and has a reason", () => {
  const cluster = gangOn(2, apart, "modern").schedule();
  expect(cluster.placed).toEqual([]);
  const said = obstacles(cluster.state, cluster.host).map(({ obstacle }) => obstacle);
  const reasons = [{ reason: "pod anti-affinity over host", nodes: 2 }];
  expect(said).toEqual(members.map(() => ({ kind: "gang-does-not-pack", members: 3, reasons })));
});
