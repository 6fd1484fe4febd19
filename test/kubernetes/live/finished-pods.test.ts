import { expect, onTestFinished, test } from "vitest";
import { create } from "../bed/apply.js";
import { startGanger } from "../bed/ganger.js";
import { startBed } from "../bed/start-bed.js";
import { until } from "../bed/until.js";
import { forEach } from "../bench/measure.js";
import { podsPath } from "../support/installed-cluster.js";
import { container, inGang, node, pod, pods } from "../support/objects.js";

const count = Number(process.env.FINISHED_PODS ?? 2000);

test("finished pods are listed in pages, and a gang that spans the pages starts", async () => {
  const bed = await startBed();
  onTestFinished(() => bed.stop());
  const { api } = bed;
  const large = container(8, { env: [{ name: "SETTINGS", value: "x".repeat(4000) }] });
  await forEach(pods("finished", count, large), async (each) => {
    await api.post(podsPath, each);
    await api.patch(`${podsPath}/${each.metadata.name}/status`, { status: { phase: "Succeeded" } });
  });
  await create(
    bed,
    node("a1"),
    node("b1"),
    pod("a", inGang("train", 2)),
    pod("z", inGang("train", 2)),
  );
  const countLists = async () => {
    const line = /^apiserver_request_total.*resource="pods",scope="cluster".*verb="LIST".* (\d+)$/m;
    return Number(line.exec(await api.get("/metrics"))?.[1] ?? 0);
  };
  const before = await countLists();
  startGanger(bed);
  await until(async () => {
    const members = await Promise.all(["a", "z"].map((name) => api.get(`${podsPath}/${name}`)));
    expect(members.map(({ spec }) => spec.nodeName).sort()).toEqual(["a1", "b1"]);
  }, 180_000);
  expect((await countLists()) - before).toBeGreaterThan(count / 500);
}, 1_800_000);
