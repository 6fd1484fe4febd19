import { describe, expect, test } from "vitest";
import { decodeConfig } from "../../../src/protocol/config/index.js";
import { codesOf, configOf, issuesOf, queueAt } from "./expect-config.js";

const fileWith = (queue: string, second = "slow"): string => `partitions:
  - flavorresources: [gpu, vcore, memory]
    flavors:
      - { name: fast, nodelabels: { model: H100, generation: 9 } }
      - { name: ${second} }
    queues:
      - { name: a, submitacl: "*", ${queue} }
`;

describe("flavors in queues.yaml", () => {
  test("keep their order, and their labels are text", () => {
    expect(configOf(fileWith("")).partitions[0]).toMatchObject({
      flavorResources: ["gpu", "vcore", "memory"],
      flavors: [
        { name: "fast", nodeLabels: { model: "H100", generation: "9" } },
        { name: "slow", nodeLabels: {} },
      ],
    });
  });

  test("K-03 a maximum of 0 alone is kept without a warning, also in templates and limits", () => {
    const max = "resources: { max: { gpu@fast: 0 } }";
    const limits = "limits: [{ users: [ann], maxresources: { gpu@other: 0 } }]";
    const file = fileWith(`parent: true, ${max}, childtemplate: { ${max} }, ${limits}`);
    expect(decodeConfig(file)).toMatchObject({ warnings: [] });
    expect(queueAt(file, "a")).toMatchObject({
      max: { "gpu@fast": 0 },
      template: { max: { "gpu@fast": 0 } },
      limits: [{ maxResources: { "gpu@other": 0 } }],
    });
  });

  test("have the unit of their resource", () => {
    const file = fileWith(
      "resources: { max: { vcore@fast: 2, vcore@slow: 5m, memory@fast: 1Gi } }",
    );
    expect(queueAt(file, "a").max).toEqual({
      "vcore@fast": 2000,
      "vcore@slow": 5,
      "memory@fast": 2 ** 30,
    });
  });

  const child = "queues: [{ name: b, resources: { guaranteed: { gpu@fast: 8 } } }]";
  test.each([
    ["resources: { guaranteed: { gpu@slow: 8 }, max: { gpu@fast: 8, gpu: 16 } }", []],
    [
      "resources: { guaranteed: { gpu@slow: 8, gpu@fast: 8 }, max: { gpu: 9 } }",
      ["CFG_GUAR_GT_MAX"],
    ],
    [`resources: { max: { gpu: 4 } }, ${child}`, ["CFG_GUAR_SUM_MAX"]],
    [`resources: { guaranteed: { gpu@slow: 8 } }, ${child}`, ["CFG_GUAR_SUM"]],
    [`resources: { guaranteed: { gpu: 8 } }, ${child}`, ["CFG_FLAVOR"]],
  ])("%s gives %j", (queue, codes) => expect(codesOf(fileWith(queue))).toEqual(codes));

  test.each([
    [fileWith("resources: { max: { gpu@fats: 1 } }"), "partitions.0.queues.0"],
    [fileWith("", "fast"), "partitions.0.flavors"],
    ["partitions: [{ flavorresources: [gpu], queues: [] }]", "partitions.0.flavorresources"],
  ])("an error has a position (%#)", (file, path) => {
    expect(issuesOf(file)).toMatchObject([{ code: "CFG_FLAVOR", path, line: expect.any(Number) }]);
  });

  test("a quota that names one in a partition without flavors gets a warning", () => {
    const queues = [{ name: "a", submitacl: "*", resources: { max: { "gpu@fast": 1 } } }];
    expect(decodeConfig({ partitions: [{ queues }] })).toMatchObject({
      warnings: [{ code: "WARN_RESOURCE_TYPE" }],
    });
  });
});
