import { describe, expect, test } from "vitest";
import { podTags } from "../../../src/constraints/index.js";
import { complaintWith, workloadWith } from "./scenario-with.js";

const minute = 60_000;
const one = ["name: a, members: 1"];

describe("faults", () => {
  test("a node is lost once, for good or for a time", () => {
    const faults = "faults: [{ node: n-2, at: 2m }, { node: n-1, at: 1m, for: 5m }]";
    expect(workloadWith(one, faults).faults).toEqual([
      { nodeID: "n-1", at: minute, backAfterMs: 5 * minute },
      { nodeID: "n-2", at: 2 * minute, backAfterMs: null },
    ]);
  });

  test("one that flaps is lost again and again, an entry as a whole", () => {
    const faults = "faults: [{ node: n, at: 0, for: 1m, every: 2m, times: 3 }]";
    const lost = workloadWith(one, faults).faults ?? [];
    expect(lost.map(({ nodeID, at }) => `${nodeID} ${at / minute}`)).toEqual([
      ...["n-1 0", "n-2 0", "n-3 0", "n-4 0", "n-1 2", "n-2 2", "n-3 2", "n-4 2"],
      ...["n-1 4", "n-2 4", "n-3 4", "n-4 4"],
    ]);
  });

  test.each([
    ["{ node: m, at: 0 }", "faults.0.node: there is no node m"],
    ["{ node: n-5, at: 0 }", "faults.0.node: there is no node n-5"],
    ["{ node: n, at: 0, every: 1m }", "must have every and times of 2 or more, or neither"],
    ["{ node: n, at: 0, times: 2 }", "must have every and times of 2 or more, or neither"],
    ["{ node: n, at: 0, every: 1m, times: 2 }", "must be back before it is lost again"],
    ["{ node: n, at: 0, for: 1m, every: 1m, times: 2 }", "must be back before it is lost again"],
    ["{ node: n, at: 0, for: 5m }, { node: n-2, at: 3m }", "faults.1: n-2 is lost again before"],
    ["{ node: n, at: 0 }, { node: n-2, at: 3m }", "faults.1: n-2 is lost again before it is back"],
    ["{ node: n, at: 0, for: 1m, every: 2m, times: 100000 }", "more than 100000 node failures"],
    ["{ node: n-1, at: 0, for: 1m, every: 1d, times: 20000 }", "goes on for more than 10000 days"],
  ])("%s is refused", (faults, message) => {
    expect(complaintWith(one, `faults: [${faults}]`)).toMatch(/^line 3: faults/);
    expect(complaintWith(one, `faults: [${faults}]`)).toContain(message);
  });
});

describe("an autoscaler", () => {
  const scaler = (name: string, capacity = "{ gpu: 8, vcore: 64 }") =>
    `autoscaler: { name: ${name}, most: 3, capacity: ${capacity}, startUp: 2m, idle: 10m }`;

  test("is read, and jobs may need its nodes", () => {
    const { autoscaler } = workloadWith(
      ["name: a, members: 3, size: { vcore: 64 }"],
      scaler("spot"),
    );
    expect(autoscaler).toEqual({
      ...{ name: "spot", capacity: { gpu: 8, vcore: 64_000 }, most: 3 },
      ...{ startUpMs: 2 * minute, idleMs: 10 * minute },
    });
    const four = complaintWith(["name: a, members: 4, size: { vcore: 64 }"], scaler("spot"));
    expect(four).toContain("a requests 4 members of vcore=64000, and all nodes together hold 3");
  });

  test("gives no node a name that is taken", () => {
    expect(complaintWith(one, scaler("n"))).toContain(
      "autoscaler.name: there is a node n-1 already",
    );
  });
});

describe("devices", () => {
  test("are whole ones in every node", () => {
    const nodes = (gpu: string) => `devices: gpu
defaults: { runTime: 1m, size: { gpu: 500 } }
nodes: [{ name: n, capacity: { gpu: ${gpu} } }]`;
    expect(workloadWith(one, nodes("8k")).devices).toBe("gpu");
    expect(complaintWith(one, nodes("8"))).toContain("nodes.0.capacity: must have gpu in whole");
    expect(complaintWith(one, "devices: fpga")).toContain(
      "devices: no node has fpga, only gpu, vcore",
    );
  });
});

describe("constraints", () => {
  test("are written as in a pod, and task groups override them", () => {
    const groups = "[{ name: x, members: 1 }, { name: y, members: 1, constraints: {} }]";
    const wanted = "constraints: { nodeSelector: { disk: ssd } }, labels: { app: web }";
    const { jobs, nodes } = workloadWith(
      [`name: a, tags: { namespace: shop }, ${wanted}, groups: ${groups}`, "name: b, members: 1"],
      `nodes: [{ name: n, capacity: { vcore: 2 }, attributes: { disk: ssd } }]
defaults: { runTime: 1m, size: { vcore: 1 } }`,
    );
    const pod = { namespace: "shop", labels: { app: "web" } };
    expect(jobs.flatMap((job) => job.groups.map((group) => group.tags))).toEqual([
      podTags({ ...pod, constraints: { nodeSelector: { disk: "ssd" } } }),
      podTags({ ...pod, constraints: {} }),
      undefined,
    ]);
    expect(nodes[0]?.attributes).toEqual({ disk: "ssd" });
  });

  test.each([
    [
      "{ nodeSelector: { disk: 1 } }",
      "constraints.nodeSelector.disk: must be as in the spec of a pod",
    ],
    ["{ nodeselector: {} }", "constraints.nodeselector: must be as in the spec of a pod"],
    ["[]", "constraints: must be as in the spec of a pod"],
    [
      `{ nodeSelector: { disk: ${"x".repeat(2000)} } }`,
      "constraints: must have at most 2000 characters",
    ],
  ])("%s is refused", (constraints, message) => {
    expect(complaintWith([`name: a, members: 1, constraints: ${constraints}`])).toContain(message);
  });
});

describe("users", () => {
  const users = "users: { ann: { groups: [optics, staff] }, bob: {} }";

  test("bring their groups, applications their tags and priority", () => {
    const ann = "name: b, members: 1, user: ann, tags: { namespace: x }, priority: -5";
    const { jobs } = workloadWith([...one, ann], users);
    expect(jobs).toMatchObject([
      { user: "somebody", queue: "" },
      { user: "ann", userGroups: ["optics", "staff"], tags: { namespace: "x" }, priority: -5 },
    ]);
    expect(jobs[0]).not.toHaveProperty("userGroups");
  });

  test("an unlisted user is an error", () => {
    const said = complaintWith(["name: a, members: 1, user: constructor"], users);
    expect(said).toBe("line 2: applications.0.user: there is no constructor among the users");
  });

  test("values of tags are text", () => {
    const said = complaintWith(["name: a, members: 1, tags: { namespace: 7 }"]);
    expect(said).toBe("line 2: applications.0.tags.namespace: must be text, not 7");
  });
});

test("L-25 nodes of more kinds than any cluster has are refused", () => {
  const nodes = Array.from(
    { length: 1001 },
    (_, at) => `{ name: n${at}, capacity: { gpu: ${at} } }`,
  );
  expect(complaintWith(one, `nodes: [${nodes.join(", ")}]`)).toBe(
    "line 3: nodes: have more than 1000 different capacities",
  );
});

test("without queues a job goes to its namespace, its own queue or root.default", () => {
  expect(workloadWith(one).config.partitions).toMatchObject([
    {
      name: "default",
      placementRules: [
        { name: "tag", value: "namespace", create: true },
        { name: "provided", create: true },
        { name: "fixed", value: "root.default", create: true },
      ],
    },
  ]);
});
