import { rmSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { GpuWatch } from "../../src/agent/gpu-watch.js";
import { Folder } from "../support/folder.js";
import { mockNvidiaSmi } from "../support/nvidia-smi.js";

const smi = mockNvidiaSmi(new Folder().path);

async function open(rows: string[], visible?: string) {
  vi.stubEnv("PATH", smi.PATH).stubEnv("CUDA_VISIBLE_DEVICES", visible);
  smi.setProcesses(...rows);
  const watch = new GpuWatch(2);
  onTestFinished(() => {
    watch.close();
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
  [["GPU-0a, 7, 300", "GPU-1a, 8, [N/A]"], undefined, []],
  [["GPU-0a, 7, 300", "GPU-0a, 8, 300"], undefined, [0]],
  [["GPU-0a, 7, 900", "GPU-3a, 8, 900"], "5,3", [1]],
  [["GPU-4a, 7, 900"], "GPU-4,GPU-0a", [0]],
])(
  "with the processes %j and the visible GPUs %s, %j are occupied",
  async (rows, visible, expected) => {
    expect((await open(rows, visible)).occupied()).toEqual(expected);
  },
);

test("a member's GPU counts only once it has ended, and a failing nvidia-smi changes nothing", async () => {
  const { run, occupied } = await open([]);
  await run(0, async () => {
    smi.setProcesses("GPU-0a, 7, 900");
    await run(1);
    expect(occupied()).toEqual([]);
  });
  expect(occupied()).toEqual([0]);
  rmSync(smi.file);
  await run(1);
  expect(occupied()).toEqual([0]);
});
