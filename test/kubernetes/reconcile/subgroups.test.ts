import { describe, expect, test } from "vitest";
import {
  clusterOf,
  kai,
  native,
  nodes,
  objectsOf,
  pairs,
  volcano,
} from "../support/group-trees.js";
import {
  annotated,
  container,
  inVolcano,
  kaiGroup,
  labelled,
  merge,
  pod,
  pods,
  rack,
  volcanoGroup,
  zone,
} from "../support/objects.js";

const hour = 3_600_000;
const racksOf = (cluster, names) =>
  [...names].map((name) => cluster.nodesOf(name).replace(/\d/g, "")).sort();

describe.each(Object.entries({ kai, native, volcano }))("%s subgroups", (_, format) => {
  test("start together, each in one rack", () => {
    const cluster = clusterOf(
      "ax1 ax2 ax3 ay1",
      objectsOf(format, { children: pairs("pq", rack) }),
    );
    expect([cluster.nodesOf(""), cluster.pending("p-0")?.wantsNode]).toEqual(["", true]);
    expect(racksOf(cluster.add(...nodes("ay2")), "pq")).toEqual(["ax ax", "ay ay"]);
    expect(cluster.warnings).toEqual([]);
  });

  test("wait for the last pod of the minimum", () => {
    const objects = objectsOf(format, { children: pairs("pq") });
    const cluster = clusterOf("ax1 ax2 ax3 ax4", []);
    for (const each of objects) {
      expect(cluster.wait(hour).nodesOf("")).toBe("");
      cluster.add(each);
    }
    expect(cluster.nodesOf("")).toBe("ax1 ax2 ax3 ax4");
  });

  test("a new leader completes an interrupted start before other work", () => {
    const objects = objectsOf(format, { children: pairs("pq") });
    const first = clusterOf("ax1 ax2 ax3 ax4", objects);
    const partlyBound = objects.map((each) =>
      each.metadata.name.startsWith("p-") ? first.objects.get(`Pod/${each.metadata.name}`) : each,
    );
    const cluster = clusterOf("ax1 ax2 ax3 ax4", [
      pod("urgent", { spec: { priority: 9 } }),
      ...partlyBound,
    ]);
    expect(racksOf(cluster, "pq")).toEqual(["ax ax", "ax ax"]);
  });

  describe.each([false, true])("with restarts: %s", (restarts) => {
    const settle = (cluster) => (restarts ? cluster.restart() : cluster).wait(hour / 6);

    test("an optional one starts whole, in the zone of the others", () => {
      const cluster = clusterOf(
        "ax1 ax2 ax3 ax4 ax5 bx1 bx2",
        objectsOf(format, { level: zone, minimum: 2, children: pairs("pqr") }),
      );
      expect(racksOf(settle(cluster), "pqr")).toEqual(["", "ax ax", "ax ax"]);
      expect(racksOf(cluster.add(...nodes("ay1")), "r")).toEqual(["ax ay"]);
      expect(settle(cluster).evicted).toEqual([]);
    });

    test("a recreated one starts whole beside a running one", () => {
      const cluster = clusterOf("ax1 ax2 ax3 ax4", objectsOf(format, { children: pairs("pq") }));
      cluster.delete(`Node/${cluster.nodesOf("q-0")}`, "Pod/q-0", "Pod/q-1");
      for (const each of pods("q", 2, ...format.member("q")))
        expect(settle(cluster.add(each)).nodesOf("q")).toBe("");
      expect(racksOf(cluster.add(...nodes("ax5")), "pq")).toEqual(["ax ax", "ax ax"]);
      expect(settle(cluster).evicted).toEqual([]);
    });

    test("an optional one does not start in part when another is deleted", () => {
      const cluster = clusterOf(
        "ax1 ax2 ax3 ax4",
        objectsOf(format, { minimum: 2, children: pairs("pqr") }),
      );
      cluster.wait(2 * hour).delete(`Node/${cluster.nodesOf("q-0")}`, "Pod/q-0", "Pod/q-1");
      expect([settle(cluster).nodesOf("r"), cluster.evicted]).toEqual(["", []]);
    });

    test("the last one runs after the others have succeeded", () => {
      const cluster = clusterOf(
        "ax1 ax2 ax3 ax4",
        objectsOf(format, { minimum: 2, children: pairs("pqr") }),
      );
      const first = ["p-0", "p-1", "q-0", "q-1"].map((name) => cluster.objects.get(`Pod/${name}`));
      cluster.add(...first.map((each) => merge(each, { status: { phase: "Succeeded" } })));
      expect(racksOf(settle(cluster), "r")).toEqual(["ax ax"]);
    });
  });
});

describe.each(Object.entries({ kai, native }))("a %s tree", (_, format) => {
  test("keeps the children of a parent in its zone", () => {
    const children = [{ name: "inner", level: zone, children: pairs("pq", rack) }, ...pairs("r")];
    const cluster = clusterOf("ax1 ax2 bx1 bx2 by1 cx1", objectsOf(format, { children }));
    expect(cluster.nodesOf("")).toBe("");
    expect(racksOf(cluster.add(...nodes("by2")), "pq")).toEqual(["bx bx", "by by"]);
    expect(cluster.nodesOf("r").split(" ")).toHaveLength(2);
  });

  test.each([1, 2])(
    "with a minimum of %i children starts without one that is too large",
    (minimum) => {
      const children = [{ name: "o", size: 5 }, ...pairs("pq")];
      const cluster = clusterOf("ax1 ax2 ax3 ax4", objectsOf(format, { minimum, children }));
      expect(racksOf(cluster, "opq")).toEqual(["", "ax ax", "ax ax"]);
    },
  );
});

test.each([{ minMember: 4 }, { minMember: 3 }, { minTaskMember: { worker: 4 } }])(
  "Volcano's %j takes whole subgroups",
  (spec) => {
    const cluster = clusterOf(
      "ax1 ax2 ax3",
      objectsOf(volcano, { spec, minimum: 0, children: pairs("pqr") }),
    );
    expect(cluster.nodesOf("")).toBe("");
    expect(racksOf(cluster.add(...nodes("ax4 ax5")), "pqr")).toEqual(["", "ax ax", "ax ax"]);
  },
);

test("the single-pod subgroups of a Ray cluster are a minimum per worker group", () => {
  const subGroupPolicy = Object.entries({ head: 1, gpu: 2, extra: 0 }).map(
    ([name, minSubGroups]) => ({
      name,
      minSubGroups,
      labelSelector: { matchLabels: { group: name } },
      matchLabelKeys: ["index"],
    }),
  );
  const members = Object.entries({ extra: 2, gpu: 3, head: 1 }).flatMap(([group, length]) =>
    Array.from({ length }, (_, i) =>
      pod(`${group}-${i}`, inVolcano, labelled({ group, index: `${i}` })),
    ),
  );
  const cluster = clusterOf("ax1 ax2", [
    volcanoGroup({ minMember: 3, subGroupPolicy }),
    ...members,
  ]);
  expect(cluster.nodesOf("")).toBe("");
  expect(racksOf(cluster.add(...nodes("ax3")), "egh")).toEqual(["", "ax", "ax ax"]);
  expect(
    cluster
      .add(...nodes("ax4 ax5 ax6"))
      .nodesOf("")
      .split(" "),
  ).toHaveLength(6);
});

test("a Kueue pod set that spans two subgroups stays in one rack", () => {
  const member = (name) => [
    ...kai.member(name),
    annotated({ "kueue.x-k8s.io/podset-required-topology": rack }),
  ];
  const cluster = clusterOf(
    "ax1 ax2 ay1 ay2",
    objectsOf({ ...kai, member }, { children: pairs("pq") }),
  );
  expect(cluster.nodesOf("")).toBe("");
  expect(cluster.add(...nodes("ay3 ay4")).nodesOf("")).toBe("ay1 ay2 ay3 ay4");
});

test.each(["kai.scheduler/topology-required-placement", "kueue.x-k8s.io/podset-required-topology"])(
  "%s on the pods also holds for optional subgroups",
  (key) => {
    const member = (name) => [...kai.member(name), annotated({ [key]: zone })];
    const objects = objectsOf({ ...kai, member }, { minimum: 1, children: pairs("pq") });
    const cluster = clusterOf("ax1 ax2 bx1 bx2", objects);
    expect([cluster.nodesOf(""), cluster.warnings]).toEqual(["ax1 ax2", []]);
    expect(cluster.add(...nodes("ay1 ay2")).nodesOf("q")).toBe("ay1 ay2");
  },
);

test("an optional subgroup stays in the domain of its Kueue pod set, beside another pod", () => {
  const member = (name) => [
    ...kai.member(name),
    annotated({ "kueue.x-k8s.io/podset-required-topology": zone }),
  ];
  const objects = objectsOf({ ...kai, member }, { minimum: 1, children: pairs("pq") });
  const cluster = clusterOf("ax1 ax2 cx1", [...objects, pod("leader", ...kai.member(""))]);
  expect([cluster.add(...nodes("bx1 bx2")).nodesOf("q"), cluster.warnings]).toEqual(["", []]);
  expect(cluster.add(...nodes("ay1 ay2")).nodesOf("q")).toBe("ay1 ay2");
});

test("a pod that names an unknown subgroup gives a warning", () => {
  const objects = [...objectsOf(kai, { children: pairs("p") }), pod("s", ...kai.member("typo"))];
  expect(clusterOf("ax1 ax2", objects).warnings).toEqual([expect.stringContaining('"typo"')]);
});

test.each([
  [/not unique/, [{ name: "p" }, { name: "p" }]],
  [/"q" does not exist/, [{ name: "p", parent: "q" }]],
  [/cycle/, [{ name: "p", parent: "p" }]],
])("invalid subgroups hold their pods with the reason %s", (reason, subGroups) => {
  const cluster = clusterOf("ax1", [kaiGroup({ subGroups }), pod("p", ...kai.member("p"))]);
  expect(cluster.pending("p")?.sentence).toMatch(reason);
});

const apart = [{ labelSelector: {}, topologyKey: "kubernetes.io/hostname" }];

test.each([
  ["a host port", container(1, { ports: [{ hostPort: 80 }] })],
  [
    "anti-affinity",
    merge(container(1), {
      spec: {
        affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: apart } },
      },
    }),
  ],
])("a gang starts with a larger child if %s rules out the smallest", (_, more) => {
  const member = (name) => [...kai.member(name), name === "p" ? more : container(4)];
  const cluster = clusterOf(
    "ax1",
    objectsOf({ ...kai, member }, { minimum: 1, level: zone, children: pairs("pq") }),
  );
  expect(cluster.nodesOf("q")).toBe("ax1 ax1");
});

test.each(["p", "q", "r"])(
  "two of three subgroups start although %s can never be placed",
  (bad) => {
    const term = {
      labelSelector: { matchLabels: { "kai.scheduler/subgroup-name": bad } },
      topologyKey: zone,
    };
    const podAntiAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [term] };
    const member = (name) => [
      ...kai.member(name),
      name === bad ? { spec: { affinity: { podAntiAffinity } } } : {},
    ];
    const objects = objectsOf({ ...kai, member }, { minimum: 2, children: pairs("pqr") });
    const cluster = clusterOf("ax1 ax2 ax3 ax4 ax5 ax6", objects);
    expect([cluster.nodesOf(bad), cluster.nodesOf("").split(" ").length]).toEqual(["", 4]);
    expect([...cluster.shim.book.applications.keys()]).toEqual(["default/PodGroup.kai/train"]);
  },
);
