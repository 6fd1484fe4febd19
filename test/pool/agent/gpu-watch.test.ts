import { rmSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { GpuWatch } from "../../../src/pool/agent/gpu-watch.js";
import { Folder } from "../../support/folder.js";
import { mockNvidiaSmi } from "../../support/nvidia-smi.js";

const { path } = new Folder();
const smi = mockNvidiaSmi(path);

async function open(rows: string[], visible?: string) {
  vi.stubEnv("PATH", smi.PATH).stubEnv("CUDA_VISIBLE_DEVICES", visible);
  smi.setProcesses(...rows);
  const watch = new GpuWatch(2);
  onTestFinished(() => {
    watch.close();
    mockNvidiaSmi(path);
    vi.unstubAllEnvs();
  });
  await watch.open();
  return {
    run: (gpu: number, member = async () => {}) =>
      watch.during({ devices: { gpu: [gpu] } }, member),
    occupied: () => watch.report.occupied.map(({ index }) => index),
  };
}

test.each([
  [["GPU-1a, 7, 20480", "GPU-2a, 8, 20480"], undefined, [1]],
  [["GPU-0a, 7, 900", "GPU-1a, 8, [N/A]"], undefined, []],
  [["GPU-0a, 7, 900", "GPU-0a, 8, 900"], undefined, [0]],
  [["GPU-0a, 7, 9000", "GPU-3a, 8, 9000"], "5,3", [1]],
  [["GPU-4a, 7, 9000"], "GPU-4,GPU-0a", [0]],
  [["GPU-3a, 7, 9000"], "5,5,3", [1]],
])(
  "with the processes %j and the visible GPUs %s, %j are occupied",
  async (rows, visible, expected) => {
    expect((await open(rows, visible)).occupied()).toEqual(expected);
  },
);

test("a member's GPU counts only once it has ended, and a failing nvidia-smi changes nothing", async () => {
  const { run, occupied } = await open([]);
  await run(0, async () => {
    smi.setProcesses("GPU-0a, 7, 9000");
    await run(1);
    expect(occupied()).toEqual([]);
  });
  expect(occupied()).toEqual([0]);
  rmSync(smi.file);
  await run(1);
  expect(occupied()).toEqual([0]);
});

test.each([
  [32_607, 504, []],
  [32_607, 3300, [0]],
  [81_920, 3300, []],
  [4096, 504, []],
  ["[N/A]", 1500, []],
  ["[N/A]", 2000, [0]],
])("on a GPU of %s MiB, a process of %i MiB occupies %j", async (total, used, expected) => {
  mockNvidiaSmi(path, total);
  expect((await open([`GPU-0a, 7, ${used}`])).occupied()).toEqual(expected);
});

test("a member is no outsider when another on its GPU ends", async () => {
  const { run, occupied } = await open([]);
  await run(0, async () => {
    smi.setProcesses("GPU-0a, 7, 9000");
    await run(0);
    expect(occupied()).toEqual([]);
  });
  expect(occupied()).toEqual([0]);
});

test.each([
  [9, [0, 1]],
  [18, [0, 1]],
  [255, []],
])("the exit code %i of nvidia-smi withholds %j until the repair", async (code, expected) => {
  const { run, occupied } = await open([]);
  await run(0, async () => smi.fail(code));
  expect(occupied()).toEqual(expected);
  await run(0, async () => smi.repair());
  expect(occupied()).toEqual([]);
});

test("a version mismatch also withholds the GPUs of an agent that starts during it", async () => {
  smi.fail(18);
  const { run, occupied } = await open([]);
  expect(occupied()).toEqual([0, 1]);
  await run(0, async () => smi.repair());
  expect(occupied()).toEqual([]);
});

test("an nvidia-smi that has never found a driver withholds nothing", async () => {
  smi.fail(9);
  expect((await open([])).occupied()).toEqual([]);
});

const lost = "Unable to determine the device handle for GPU5: 0000:02:00.0: Unknown Error";

test.each([
  ["exits with 15", () => smi.fail(15, "GPU is lost")],
  ["names it, and exits with 255", () => smi.fail(255, lost)],
  ["finds no device", () => smi.fail(6, "No devices were found")],
  ["names it, and lists the others", () => smi.lose(lost, 5)],
  ["only lists the others", () => smi.lose("", 5)],
])("a lost GPU withholds all until the repair, if nvidia-smi %s", async (_, lose) => {
  const { run, occupied } = await open([]);
  await run(0, async () => lose());
  expect(occupied()).toEqual([0, 1]);
  await run(0, async () => smi.repair());
  expect(occupied()).toEqual([]);
});

test("an agent that starts after a loss offers the listed GPUs, until the next loss", async () => {
  smi.lose(lost, 5);
  const { run, occupied } = await open([]);
  await run(0);
  expect(occupied()).toEqual([]);
  await run(0, async () => smi.lose(lost, 4));
  expect(occupied()).toEqual([0, 1]);
});
