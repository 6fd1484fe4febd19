import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { end, startGanger } from "../bed/ganger.js";
import { type Bed, startBed } from "../bed/start-bed.js";
import { until } from "../bed/until.js";
import { aDriver, aGang, aPod, memberOf } from "../support/pods.js";

const pods = "/api/v1/namespaces/default/pods";
const kills = 30;
const members = 10;
const jobs = 40;
const drivers = 10;
/** The quota, which fits four gangs. */
const most = 45;

let bed: Bed;
beforeAll(async () => {
  bed = await startBed();
  await bed.addNodes(20, { cpu: 4 });
  const queues = `
partitions:
  - name: default
    placementrules: [{ name: fixed, value: root.work }]
    queues:
      - name: root
        submitacl: "*"
        queues: [{ name: work, resources: { max: { vcore: ${most} } } }]
`;
  const metadata = { name: "yunikorn-configs" };
  const data = { "queues.yaml": queues };
  await bed.api.post("/api/v1/namespaces/default/configmaps", { metadata, data });
});
afterAll(() => bed?.stop());

/** Follows the pods and records violations. */
class Observer {
  readonly pods = new Map<string, Json>();
  readonly faults = new Set<string>();
  /** How often a pod has got a node. */
  bindings = 0;

  onEvent(type: string, pod: Json): void {
    const { uid, name } = pod.metadata;
    const before = this.pods.get(uid)?.spec.nodeName;
    if (before !== undefined && pod.spec.nodeName !== before) this.faults.add(`${name} has moved`);
    if (before === undefined && pod.spec.nodeName !== undefined) this.bindings += 1;
    if (type === "DELETED") this.pods.delete(uid);
    else this.pods.set(uid, pod);
    const used = this.boundPods().length;
    if (used > most) this.faults.add(`${used} of ${most} cores are used`);
  }

  /** Each has one core. */
  boundPods(): readonly Json[] {
    return [...this.pods.values()].filter(({ spec }) => spec.nodeName !== undefined);
  }
}

test("killed 30 times among 50 gangs, it binds all of them whole and leaves nothing", async () => {
  const observer = new Observer();
  const { metadata } = await bed.api.get(pods);
  const from = `watch=true&resourceVersion=${metadata.resourceVersion}`;
  const stop = await bed.api.watch(`${pods}?${from}`, (type, pod) => observer.onEvent(type, pod));
  let scheduler = startGanger(bed);
  const killing = (async () => {
    for (let i = 0; i < kills; i += 1) {
      // Long enough to begin with something, most times.
      await sleep(700 + ((i * 337) % 1300));
      await end(scheduler, "SIGKILL");
      scheduler = startGanger(bed);
    }
  })();

  const finished = new Set<string>();
  for (let i = 0; i < jobs; i += 1) {
    for (const pod of aGang(`job-${i}`, members, "1")) await bed.api.post(pods, pod);
  }
  for (let i = 0; i < drivers; i += 1) await bed.api.post(pods, aDriver(`app-${i}`, members, "1"));
  await until(async () => {
    await serveDrivers(observer);
    for (const name of wholeGangs(observer)) {
      finished.add(name);
      const selector = encodeURIComponent(`yunikorn.apache.org/app-id=${name}`);
      await bed.api.delete(`${pods}?gracePeriodSeconds=0&labelSelector=${selector}`);
    }
    expect([...finished]).toHaveLength(jobs + drivers);
  }, 400_000);
  await killing;
  await until(async () => expect([...observer.pods.values()].map(nameOf)).toEqual([]));
  await end(scheduler, "SIGTERM");
  stop();
  expect([...observer.faults]).toEqual([]);
  expect(observer.bindings).toBeGreaterThanOrEqual(jobs * members + drivers * (members + 1));
}, 600_000);

/** A driver that runs makes its executors. */
async function serveDrivers(observer: Observer): Promise<void> {
  const boundPods = observer.boundPods().filter((pod) => nameOf(pod).endsWith("-driver"));
  for (const driver of boundPods) {
    const name = nameOf(driver).replace("-driver", "");
    for (let i = 0; i < members; i += 1) {
      const executor = aPod(`${name}-${i}`, "1", memberOf(name));
      await bed.api.post(pods, executor).catch(() => "it is there already");
    }
  }
}

/** Gangs whose real members are all bound. */
function wholeGangs(observer: Observer): readonly string[] {
  const counts = new Map<string, number>();
  for (const { metadata } of observer.boundPods()) {
    const name: string | undefined = metadata.labels?.["yunikorn.apache.org/app-id"];
    if (name !== undefined) counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  const wholeOf = (name: string) => (name.startsWith("app") ? members + 1 : members);
  return [...counts].filter(([name, count]) => count === wholeOf(name)).map(([name]) => name);
}

function nameOf({ metadata }: Json): string {
  return metadata.name;
}
