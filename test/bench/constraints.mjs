// 1,000 pods with constraints, 100 per call and one per call, in processor time. Run it after
// `npm run build` with `node test/bench/constraints.mjs [--dist DIR]`.
import { advance, createState, dist, ofBuild } from "./built.mjs";
import { application, asks, configOf, cpuMsSince, nodes } from "./measure.mjs";

const { constraintsHost } = await ofBuild(dist, "constraints/index.js");
const pods = 1000;
const web = { labelSelector: { matchLabels: { app: "web" } } };
const spread = (topologyKey, whenUnsatisfiable = "DoNotSchedule") => ({
  topologySpreadConstraints: [{ topologyKey, maxSkew: 1, whenUnsatisfiable, ...web }],
});
const required = (topologyKey) => ({
  requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey, ...web }],
});

/** Undefined: without any host. */
const kinds = {
  "no host": undefined,
  "no constraints": null,
  "node selector": { nodeSelector: { disk: "ssd" } },
  "spread over zones": spread("zone"),
  "spread over hosts": spread("host"),
  "spread over hosts, a preference": spread("host", "ScheduleAnyway"),
  "anti-affinity over hosts": { affinity: { podAntiAffinity: required("host") } },
  "affinity over zones": { affinity: { podAffinity: required("zone") } },
};

function machinesOf(count) {
  return new Map(
    nodes(count, {}).map(({ nodeID }, i) => {
      const labels = { host: nodeID, zone: `z${i % 3}`, disk: i % 2 === 0 ? "ssd" : "hdd" };
      return [nodeID, { labels }];
    }),
  );
}

/** Microseconds a pod; whoever finds no node counts too. */
function costOf(count, perCall, constraints) {
  const machines = machinesOf(count);
  const pod = { labels: { app: "web" }, constraints };
  const known = new Map(asks("app", pods, {}).map((ask) => [ask.allocationKey, { ...pod }]));
  const book = { podOf: ({ key }) => known.get(key) ?? null, nodeOf: (id) => machines.get(id) };
  const host = constraints === undefined ? {} : constraintsHost(book);
  const begun = [...nodes(count, { memory: 10_000 }), application("app", "root.a")];
  let { state } = advance(
    createState({ profile: "classic", config: configOf({ name: "a" }) }),
    { requests: begun },
    0,
  );
  const wanted = asks("app", pods, { memory: 10 });
  const cpu = process.cpuUsage();
  for (let i = 0; i < pods; i += perCall) {
    const requests = wanted.slice(i, i + perCall);
    ({ state } = advance(state, { requests }, 0, host));
  }
  return (cpuMsSince(cpu) * 1000) / pods;
}

console.log(
  "us a pod, the least of 7:        100 nodes, 1,000 nodes at 100 per call; at 1 per call",
);
for (const [name, constraints] of Object.entries(kinds)) {
  const costs = [100, 1].flatMap((perCall) =>
    [100, 1000].map((count) => {
      const runs = Array.from({ length: 7 }, () => costOf(count, perCall, constraints));
      return Math.round(Math.min(...runs));
    }),
  );
  console.log(name.padEnd(34), costs.map((cost) => String(cost).padStart(7)).join(" "));
}
