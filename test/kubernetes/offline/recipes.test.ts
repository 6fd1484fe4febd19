// The test cluster runs no MPI operator, Spark operator or Kueue, so these recipes run offline.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { load, loadAll } from "js-yaml";
import { expect, test } from "vitest";
import { blockIn, readPage, sectionNamed } from "../../support/markdown.js";
import type { Json } from "../bed/api.js";
import { merge, node } from "../support/objects.js";
import { submit } from "./submit.js";

const folder = join(import.meta.dirname, "../../../docs/kubernetes/operators");
const nodeWith = (cores: number): Json =>
  node("a1", { status: { allocatable: { cpu: `${cores}` } } });

/** Offline, this stands for the operator's flag `--gang-scheduling`. */
const asMpiGang = { spec: { runPolicy: { schedulingPolicy: { minAvailable: 4 } } } };
const dynamicAllocation = load(
  blockIn(sectionNamed(readPage("guides/operators.md"), "Dynamic allocation"), "yaml"),
);

test.for([
  ["mpi-job.yaml", 4, asMpiGang],
  ["spark-application.yaml", 4, {}],
  ["spark-application.yaml", 2, dynamicAllocation],
  ["kueue.yaml", 2, {}],
] as const)("the recipe %s starts all %i pods or none", ([file, size, more]) => {
  const text = readFileSync(join(folder, file), "utf8").replaceAll(/\blab\b/g, "small");
  const manifest = loadAll(text).map((each) => merge(each, more));
  expect(submit(manifest, [nodeWith(size - 1)]).nodes).toEqual([]);
  expect(submit(manifest, [nodeWith(size)])).toMatchObject({
    queue: "root.small",
    nodes: Array(size).fill("a1"),
    warnings: "",
  });
});
