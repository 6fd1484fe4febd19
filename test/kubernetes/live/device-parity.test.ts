import { expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { collectionOf, create, pathOf } from "../bed/apply.js";
import { startGanger } from "../bed/ganger.js";
import { schedulerArgs, startBed } from "../bed/start-bed.js";
import { until } from "../bed/until.js";
import { forEach } from "../bench/measure.js";
import {
  allocatedOn,
  bareNode,
  cel,
  deviceClaim,
  gpuClass,
  gpuDriver,
  gpus,
  renamed,
  request,
  slice,
  using,
  where,
  withAttributes,
} from "../support/devices.js";
import { scheduledCondition } from "../support/installed-cluster.js";
import { container, merge, pod, selecting } from "../support/objects.js";
import { picker } from "../support/random.js";

const seed = process.env["SEED"] ?? "1";
const count = 300;
type Picker = ReturnType<typeof picker>;

const memory = (value: string): Json => ({ memory: { value } });
const capacity = `device.capacity["${gpuDriver}"].memory`;

function generateDevice(kind: string, pick: Picker): Json {
  const requestPolicy = pick<Json>(
    {},
    { requestPolicy: { default: "20Gi", validRange: { min: "20Gi", step: "10Gi", max: "30Gi" } } },
    { requestPolicy: { default: "10Gi", validValues: ["10Gi", "30Gi"] } },
  );
  return merge(
    withAttributes({
      model: pick("small", "large"),
      ...pick({}, { root: "x" }, { root: "x" }, { root: "y" }),
    }),
    { attributes: { version: { version: pick("1.2.0", "1.10.0") } } },
    { capacity: memory(pick("40Gi", "80Gi")) },
    pick(
      {},
      {},
      {},
      { taints: [{ key: "fault", effect: pick("NoSchedule", "NoExecute", "None") }] },
    ),
    kind === "shares"
      ? { allowMultipleAllocations: true, capacity: { memory: requestPolicy } }
      : {},
    kind === "partitions"
      ? {
          consumesCounters: [
            { counterSet: "card", counters: memory(pick("20Gi", "40Gi", "80Gi")) },
          ],
        }
      : {},
  );
}

function generateRequest(pick: Picker): Json {
  return {
    deviceClassName: "gpu",
    ...pick<Json>({}, {}, {}, { count: 2 }, { allocationMode: "All" }),
    ...pick<Json>(
      {},
      {},
      {},
      where('model == "large"'),
      where('root == "x"'),
      where('version.isGreaterThan(semver("1.9.0"))'),
      cel(`${capacity}.compareTo(quantity("50G")) > 0`),
      cel(`cel.bind(a, device.attributes["${gpuDriver}"], has(a.root) && a.index < 3)`),
    ),
    ...pick({}, {}, { tolerations: [{ key: "fault", operator: "Exists" }] }),
    ...pick({}, {}, { capacity: { requests: { memory: pick("5Gi", "25Gi", "50Gi") } } }),
  };
}

function generateClaim(pick: Picker): Json {
  const requests = pick(["a"], ["a"], ["a", "b"]).map((name) =>
    pick(false, false, true)
      ? { name, firstAvailable: ["x", "y"].map((name) => ({ name, ...generateRequest(pick) })) }
      : request(generateRequest(pick), name),
  );
  const attribute = `${gpuDriver}/${pick("root", "model")}`;
  const constraints = pick<Json>(
    [],
    [],
    [{ matchAttribute: attribute }],
    [{ distinctAttribute: attribute }],
  );
  // kube-scheduler compares only the latest device of each request for distinctAttribute.
  const isSingle = !/"count"|"All"/.test(JSON.stringify(requests));
  return { requests, constraints: isSingle || constraints[0]?.matchAttribute ? constraints : [] };
}

/** A node with some devices, of which one may be in use, and a pod for that node. */
function generate(id: string, schedulerName: string, pick: Picker): Json[] {
  const kind = pick("whole", "whole", "shares", "partitions");
  const devices = Array.from({ length: pick(2, 3, 4, 5) }, () => generateDevice(kind, pick));
  // In kube-scheduler, an incomplete pool with counters fails `All` on every node.
  const missing = pick(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1);
  const pool = { resourceSliceCount: kind === "partitions" ? 2 : 1 + missing };
  const sharedCounters = [{ name: "card", counters: memory("80Gi") }];
  const used = allocatedOn(id, [pick("d0", "d1")]);
  if (kind === "shares")
    Object.assign(used.status.allocation.devices.results[0], {
      shareID: "00000000-0000-4000-8000-000000000000",
      consumedCapacity: { memory: "30Gi" },
    });
  const asking = pick(using(id), using(id), using(id), using(id), container(pick(1, 2, 4)));
  return [
    bareNode(id),
    slice(id, devices, { pool }),
    ...(kind === "partitions"
      ? [renamed(id, slice(id, [], { pool, sharedCounters, devices: undefined }))]
      : []),
    ...pick([], [deviceClaim(`used-${id}`, gpus(1), used)]),
    deviceClaim(id, generateClaim(pick)),
    pod(id, asking, selecting(id), { spec: { schedulerName } }),
  ];
}

test(`ganger and kube-scheduler agree on ${count} pods with devices`, async (context) => {
  const bed = await startBed();
  context.onTestFinished(bed.stop);
  const cases = Array.from({ length: count }, (_, i) => i);
  await create(bed, gpuClass);
  await forEach(cases, async (i) => {
    for (const name of ["ganger", "default-scheduler"]) {
      const objects = generate(`${name}-${i}`, name, picker(`devices ${seed} ${i}`));
      await create(bed, ...objects);
      for (const each of objects.filter(({ status }) => status?.allocation))
        await bed.api.patch(`${pathOf(each)}/status`, { status: each.status });
    }
  });
  startGanger(bed);
  await bed.startProgram("kube-scheduler", schedulerArgs);
  const schedulable = await until(
    async () => {
      const { items } = await bed.api.get(collectionOf(pod("")));
      const found = new Map<string, Json>(
        items.map((each: Json) => [each.metadata.name, scheduledCondition(each)]),
      );
      const rows = cases.map((i) => ({
        i,
        ours: found.get(`ganger-${i}`),
        theirs: found.get(`default-scheduler-${i}`),
      }));
      expect(rows.filter(({ ours, theirs }) => !ours || ours.status !== theirs?.status)).toEqual(
        [],
      );
      return rows.filter(({ ours }) => ours.status === "True").length;
    },
    180_000,
    2000,
  );
  // Both outcomes must be well represented.
  expect(Math.min(schedulable, count - schedulable)).toBeGreaterThan(count / 4);
});
