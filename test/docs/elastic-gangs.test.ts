import { expect, test } from "vitest";
import { parse } from "yaml";
import { readScenario, simulate } from "../../src/sim/index.js";
import { ganger, gangerLater } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { blockIn, readPage, sectionNamed, tableIn } from "../support/markdown.js";
import { slow } from "../support/tiers.js";

const page = readPage("guides/elastic-gangs.md");
const folder = new Folder();
const hour = 3_600_000;
const scenario = blockIn(sectionNamed(page, "Elastic gangs"), "yaml");

/** The arguments of a section's command, with its files in the folder. */
const commandIn = (section) =>
  blockIn(section, "sh")
    .trim()
    .split(" ")
    .slice(2)
    .map((word) => (word.endsWith(".yaml") ? `${folder.path}/${word}` : word));

/** One job `rl`, alone on so many nodes. */
function runAlone(count: number, more = {}, faults?: object[]) {
  const { nodes, defaults, applications } = parse(scenario);
  const job = { ...applications[0], count: 1, ...more };
  const stays = [];
  const read = readScenario({
    nodes: [{ ...nodes[0], count }],
    defaults,
    applications: [job],
    ...(faults && { faults }),
  });
  return { ...simulate(read, {}, { onStay: (stay) => stays.push(stay) }).jobs[0], stays };
}

test("the job starts on three nodes, and its other rollouts follow", () => {
  const { stays, ...record } = runAlone(3);
  expect(record).toMatchObject({ outcome: "done", startedAt: 0, amount: 49, delayMs: 16 * hour });
  expect(stays.filter(({ from }) => from === 0)).toHaveLength(2 + 1 + 7);
});

test("on a full cluster, a trainer that loses its node evicts eight rollouts", () => {
  const { nodeID } = runAlone(4).stays.find(({ group }) => group.name === "trainer");
  const faults = [{ node: nodeID, at: "1h" }];
  const { stays, attempts } = runAlone(4, { disruption: "member" }, faults);
  const evicted = stays.filter(({ end }) => end === "evicted").map(({ group }) => group.name);
  expect([attempts, evicted]).toEqual([1, Array(8).fill("rollout")]);
  const trainers = stays.filter(({ group }) => group.name === "trainer");
  expect(Math.max(...trainers.map(({ from }) => from))).toBeLessThan(hour + 60_000);
  expect(runAlone(4, {}, faults).attempts).toBe(2);
});

test("the comparison of guarantees gives the table", { ...slow, timeout: 600_000 }, async () => {
  const section = sectionNamed(page, "Choosing a guarantee");
  folder.file("rl.yaml", scenario);
  for (const gpus of [8, 24, 48]) {
    const queues = blockIn(section, "yaml").replace("40", `${64 - gpus}`);
    folder.file(`rl-${gpus}.yaml`, queues.replace("24", `${gpus}`));
  }
  const { stdout } = await gangerLater(...commandIn(section), "--threads", "1");
  const tables = stdout.split("\n\n").filter((text) => text.startsWith("interruptions under"));
  const rows = tables.map((text) => {
    const [[title], , lab, rl] = text.split("\n").map((line) => line.split(/ {2,}/));
    return [title.split("/").at(-1), rl[2], rl[4], lab[2]];
  });
  expect(rows).toEqual(tableIn(section));
});

test("the PyTorchJob runs on 24 GPUs", () => {
  const section = sectionNamed(page, "Simulating a manifest");
  folder.file("torch.yaml", blockIn(section, "yaml"));
  const { code, stdout, stderr } = ganger(...commandIn(section));
  expect([code, stderr]).toEqual([0, ""]);
  expect(stdout).toMatch(/^all +1 +1 +0\.0 s .*^makespan +02:00:00$/ms);
  expect(stdout).toMatch(/^queue +delay mean .*^all +01:00:00 +01:00:00 +0 /ms);
});
