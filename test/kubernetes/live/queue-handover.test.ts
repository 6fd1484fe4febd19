import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { remove } from "../bed/apply.js";
import { until } from "../bed/until.js";
import { InstalledCluster } from "../support/installed-cluster.js";
import { gpu, inQueue, nodes, pods } from "../support/objects.js";

const cluster = new InstalledCluster();
const lab = (children: string) => `
partitions:
  - name: default
    queues:
      - name: root
        submitacl: "*"
        queues: [{ name: lab, resources: { max: { ${gpu}: 16 } }, queues: [${children}] }]`;
const asObject = (pod) => ({ apiVersion: "v1", kind: "Pod", ...pod });
const setFile = (text: string) => cluster.setQueues({ data: { "queues.yaml": text } });

const untilSaved = (text: string) =>
  until(async () => {
    const map = await cluster.bed.api.get("/api/v1/namespaces/ganger/configmaps/ganger-history");
    expect(`${gunzipSync(Buffer.from(map.binaryData.ganger, "base64"))}`).toContain(text);
  }, 15_000);

test("a maximum holds through crashes with a refused, an invalid and a misspelled file, and an edited ACL", async () => {
  const old = pods("old", 2, inQueue("lab"));
  await setFile(lab(""));
  await cluster.add(...nodes("a1 a2 a3 a4 a5 a6"), ...old);
  await cluster.start();
  await cluster.untilBound("old", 2);
  await setFile(lab("{ name: a }"));
  await untilSaved("isFileWaiting");

  await cluster.start();
  await cluster.add(...pods("split", 4, inQueue("lab.a")));
  await cluster.untilPending("split-3", /root\.lab/);
  expect(await cluster.nodesOf("split")).toEqual([]);
  await remove(cluster.bed, ...old);
  await cluster.untilBound("split", 2);
  await untilSaved('"name":"a"');

  for (const data of [{ "queues.yaml": "partitions: [" }, { "queue.yaml": lab("") }]) {
    await cluster.kill();
    await cluster.setQueues({ data });
    const running = (await cluster.pods("split")).find(({ spec }) => spec.nodeName);
    await remove(cluster.bed, asObject(running));
    await cluster.start();
    await cluster.untilBound("split", 2);
  }
  await cluster.add(...pods("more", 1, inQueue("lab.a")));
  await cluster.untilPending("more-0", /root.lab has insufficient headroom/);

  // The accepted pods lose their access, and stay within the maximum under two further leaders.
  for (const name of ["first", "second"]) {
    await setFile(lab('{ name: a }, { name: b, submitacl: "*" }').replace('"*"', name));
    await untilSaved(`"submitAcl":"${name}"`);
    await cluster.start();
    await cluster.add(...pods(name, 1, inQueue("lab.b")));
    await cluster.untilPending(`${name}-0`, /root.lab has insufficient headroom/);
  }
  for (const name of ["first", "second", "split"])
    await remove(cluster.bed, ...(await cluster.pods(name)).map(asObject));
  await cluster.untilBound("more", 1);
});
