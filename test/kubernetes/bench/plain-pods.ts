import { container, inNamespace, node, pod } from "../support/objects.js";
import { cpuSecondsOf, runOnMock } from "./mock-server.js";
import { gangerSides } from "./sides.js";

const podCount = 16_000;
const large = { status: { allocatable: { cpu: "64", memory: "512Gi", pods: "110" } } };

function collectionOf(total, itemAt) {
  const items = Array.from({ length: total }, (_, i) => JSON.stringify(itemAt(i)));
  return { total, textAt: (i) => items[i] };
}

function podAt(i) {
  const metadata = { uid: `${i}`.padStart(36, "0"), resourceVersion: `${i + 1}` };
  return pod(`pod-${i}`, container(0), inNamespace(`team-${i % 8}`), { metadata });
}

/** Prints the CPU time for binding plain pods, in turns with the `dist/cli/main.js` of another checkout. */
export async function main([baseline, runs = "4"]) {
  const collections = new Map([
    ["/api/v1/pods", collectionOf(podCount, podAt)],
    ["/api/v1/nodes", collectionOf(1000, (i) => node(`n${i}`, large))],
  ]);
  const sides = gangerSides({ baseline });
  for (let run = 0; run < Number(runs); run++)
    for (const side of run % 2 ? sides.toReversed() : sides) {
      let [bound, seconds] = [0, 0];
      const endAt = performance.now() + 120_000;
      const cluster = {
        findCollection: (path) => collections.get(path),
        write(_method, path) {
          if (path.endsWith("/binding")) bound++;
        },
      };
      const isOver = (scheduler) => {
        seconds = cpuSecondsOf(scheduler);
        return bound >= podCount || performance.now() > endAt;
      };
      await runOnMock(cluster, isOver, side);
      console.log(`${side.name}: ${bound} pods bound in ${seconds} s of CPU time`);
    }
}
