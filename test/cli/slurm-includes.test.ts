import { mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { loadNodes } from "../../src/cli/input/load-nodes.js";
import { Folder } from "../support/folder.js";

const folder = new Folder();
let copies = 0;

/** The nodes of a copied folder, each of whose files defines one. Or else the error. */
function nodesOf(includes: readonly string[], files: readonly string[]) {
  const root = `copy-${copies++}`;
  const write = (path: string, text: string) => {
    mkdirSync(join(folder.path, root, dirname(path)), { recursive: true });
    return folder.file(join(root, path), text);
  };
  for (const path of files) write(`${path}.conf`, `NodeName=${path.replaceAll("/", "-")}\n`);
  const read = loadNodes(
    write("slurm.conf", includes.map((it) => `Include ${it}.conf\n`).join("")),
  );
  return read.ok ? read.nodes.map(({ id }) => id) : read.message;
}

test.each([
  ["in a subfolder", ["/site/slurm/parts/a"], ["parts/a"], ["parts-a"]],
  ["beside an old file", ["/site/slurm/parts/a"], ["a", "parts/a"], ["parts-a"]],
  ["under one name twice", ["/site/cpu/a", "/site/gpu/a"], ["cpu/a", "gpu/a"], ["cpu-a", "gpu-a"]],
  ["in a flat copy", ["/site/slurm/parts/a", "parts/b"], ["a", "b"], ["a", "b"]],
  ["by a relative path", ["parts/a"], ["a", "parts/a"], ["parts-a"]],
])("an included file is found %s", (_, includes, files, nodes) => {
  expect(nodesOf(includes, files)).toEqual(nodes);
});

test("the error has the whole name of a missing file", () => {
  const path = `/site/${"long-folder/".repeat(8)}gpu_partition`;
  expect(nodesOf([path], [])).toContain(`"${path}.conf"`);
});
