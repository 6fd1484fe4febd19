// A setup file of Vitest. The logs of each test file's clusters outlast it, in a folder of its name.
import { rmSync } from "node:fs";
import { basename, resolve } from "node:path";
import { expect } from "vitest";

const name = basename(expect.getState().testPath, ".test.ts");
const folder = resolve(process.env["CLUSTER_LOGS"] ?? ".cache/test-cluster", name);
rmSync(folder, { recursive: true, force: true });
process.env["GANGER_BED_LOGS"] = folder;
