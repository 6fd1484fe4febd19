import { readFileSync } from "node:fs";
import http from "node:http";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { createScheduler, jobRequests, machineRequest } from "../../src/host/index.js";
import { ManualClock } from "../../src/testing/index.js";
import { SchedulerMetrics, statusHandler } from "../../src/watch/index.js";
import { statusStyles } from "../../src/watch/status/styles.js";
import { slow } from "../support/tiers.js";

const queues = `
partitions:
  - name: default
    queues:
      - name: root
        submitacl: "*"
        properties: { preemption.delay: 10s }
        queues:
          - name: blue
            resources: { guaranteed: { gpu: 8 } }
            properties: { fairshare.weight: "2" }
          - { name: red, resources: { guaranteed: { gpu: 8 } } }
`;
const hostile = `<script>alert("x")</script>/it's`;

const servers: http.Server[] = [];
// A page shortens its explanations after a budget of real time, which a busy machine can use up.
beforeEach(() => void vi.useFakeTimers({ toFake: ["Date"] }));
afterEach(() => {
  vi.useRealTimers();
  for (const server of servers.splice(0)) server.close().closeAllConnections();
});

/** Red fills both nodes. */
async function start(options = {}, callbacks = {}) {
  const clock = new ManualClock();
  const scheduler = createScheduler({ queues, clock, callbacks });
  const metrics = new SchedulerMetrics(scheduler);
  const server = http.createServer(statusHandler(scheduler, options));
  servers.push(server);
  await new Promise((resolve) => server.listen(0, "127.0.0.1", () => resolve(null)));
  const submit = (id, queue, more = {}) =>
    scheduler.submit(
      jobRequests({ id, queue: `root.${queue}`, members: 1, each: { gpu: 8 }, ...more }),
    );
  scheduler.submit(["n1", "n2"].map((name) => machineRequest({ name, capacity: { gpu: 8 } })));
  submit("red-1", "red");
  submit("red-2", "red");
  const get = (path, more = {}) =>
    new Promise<{ status; headers; text; json }>((resolve, reject) => {
      const target = { host: "127.0.0.1", port: server.address().port, path, ...more };
      http
        .request(target, async (response) => {
          const text = (await response.toArray()).join("");
          const { statusCode: status, headers } = response;
          resolve({
            status,
            headers,
            text,
            json: /json/.test(headers["content-type"]) && JSON.parse(text),
          });
        })
        .on("error", reject)
        .end();
    });
  return { scheduler, clock, metrics, submit, get };
}

const partition = "/ws/v1/partition/default";

test("durations count from the present of the scheduler's clock, not from its last call", async () => {
  const { scheduler, clock, submit, get } = await start();
  submit("urgent", "blue");
  clock.moveTo(7000);
  expect(scheduler.state.now).toBeLessThan(7000);
  const [job] = (await get(`${partition}/waiting`)).json;
  expect(job.explanation).toContain("It can preempt in 3s");
  expect((await get("/")).text).toContain('<td data-title="Waited">7s</td>');
});

test("the page shows queues, why jobs wait, and for whom one was preempted", async () => {
  const { clock, submit, get } = await start();
  submit("urgent", "blue");
  submit("later", "red");
  clock.moveTo(10_000);
  const text = (await get("/")).text
    .replace(/<style>.*<\/style>/s, "")
    .replace(/(<[^>]*>|\s)+/g, " ");
  expect(text).toMatch(/blue gpu 0 8 8 – 8 red gpu 16 8 8 – 8/);
  expect(text).toMatch(/Waiting jobs \(2\).* urgent .* blue .* later .* red 8 gpu 10s \w/);
  expect(text).toMatch(
    /red-2 root.red .* urgent root.blue guarantee : its queue is below its guarantee/,
  );
});

test("users' text stays text", async () => {
  const { submit, get } = await start();
  submit(hostile, "red");
  const { text, headers } = await get(`/?job=${encodeURIComponent('"><script>')}`);
  const pages = [text, (await get("/")).text];
  // The one script is the page's own, and no other may run.
  expect(pages.map((page) => page.match(/<script/g).length)).toEqual([1, 1]);
  const [, nonce] = /<script nonce="(.*?)">/.exec(text);
  expect(headers["content-security-policy"]).toContain(`script-src 'nonce-${nonce}';`);
  expect(pages[1]).not.toContain(nonce);
  expect(headers["content-security-policy"]).toContain("default-src 'none'");
  const { json } = await get(`${partition}/application/${encodeURIComponent(hostile)}`);
  expect(json.applicationID).toBe(hostile);
});

test("lists are paged, in the scheduling order", slow, async () => {
  // To explain all of these jobs in full would take long.
  vi.useRealTimers();
  const { submit, get } = await start();
  for (let i = 0; i < 45; i++) submit(`job-${i}`, "red", { priority: i === 44 ? 1 : 0 });
  const ids = [];
  for (let query = ""; query !== undefined;) {
    const { json, headers } = await get(`${partition}/waiting${query}`);
    expect([json.length <= 20, headers["x-total-count"]]).toEqual([true, "45"]);
    ids.push(...json.map(({ applicationID }) => applicationID));
    query = /<(.*)>/.exec(headers.link)?.[1];
  }
  expect(ids).toEqual([44, ...Array(44).keys()].map((i) => `job-${i}`));
  expect((await get("/?offset=40")).text).toMatch(/offset=20#waiting">Previous.*41 to 45 of 45/s);
  expect((await get(`${partition}/applications/active?limit=7&offset=42`)).json).toHaveLength(5);
  expect((await get(`${partition}/waiting?job=job-7&queue=root.red`)).json).toMatchObject([
    { position: 9 },
  ]);
});

test("explanations use the callbacks of the scheduler", async () => {
  const predicate = ({ applicationID }) => applicationID !== "picky" || "wrong colour";
  const { scheduler, submit, get } = await start({}, { predicate });
  submit("picky", "red");
  scheduler.submit([machineRequest({ name: "n3", capacity: { gpu: 8 } })]);
  expect((await get(`${partition}/waiting`)).text).toContain("wrong colour");
});

describe("a request", () => {
  test.each([
    ["localhost:9181", 200],
    ["[::1]:9181", 200],
    ["ganger.example", 200],
    ["evil.example", 421],
    ["localhost.evil.example", 421],
    ["127.0.0.1.evil.example:80", 421],
  ])("for the host %s gets %i", async (host, status) => {
    const { get } = await start({ hosts: ["ganger.example"] });
    expect((await get("/", { headers: { host } })).status).toBe(status);
  });

  test.each([
    [`${partition}/queue/root.red`, 200],
    [`${partition}/node/n1`, 200],
    [`${partition}/applications/rejected`, 200],
    [`${partition}/queue/root.green/applications`, 404],
    [`${partition}/constructor`, 404],
    ["/ws/v1/partition/other/queues", 404],
    [`${partition}/nodes?limit=0`, 400],
    [`${partition}/nodes?offset=-1`, 400],
    [`${partition}/node/%zz`, 400],
  ])("for %s gets %i", async (path, status) => {
    expect((await (await start()).get(path)).status).toBe(status);
  });

  test("cannot write", async () => {
    expect((await (await start()).get("/", { method: "POST" })).status).toBe(405);
  });
});

test("metrics count preemptions and the time waited within a guarantee", async () => {
  const { clock, metrics, submit } = await start();
  clock.moveTo(5000);
  submit("urgent", "blue");
  submit("borrower", "red");
  clock.moveTo(15_000);
  const lines = metrics.render().match(/^ganger_(preemptions|guarantee).* (?!0$).*/gm);
  expect(lines).toEqual([
    'ganger_preemptions_total{queue="root.red",rule="guarantee"} 1',
    'ganger_guarantee_wait_seconds_total{queue="root.blue"} 10',
    'ganger_guarantee_longest_wait_seconds{queue="root.blue"} 10',
  ]);
});

test("the page has the colours of the report", () => {
  const theme = readFileSync(
    new URL("../../src/report/browser/styles/theme.css", import.meta.url),
    "utf8",
  );
  const colours = statusStyles.match(/--\w+: #\w+;/g);
  expect(colours.filter((colour) => theme.includes(colour))).toEqual(colours);
});

test("the page and the list of waiting jobs give the likely start", async () => {
  const { scheduler, clock, submit, get } = await start();
  clock.moveTo(3_600_000);
  for (const applicationID of ["red-1", "red-2"])
    scheduler.submit([{ kind: "removeApplication", applicationID }]);
  submit("wide", "red", { members: 2, runTimeLimit: "2h" });
  submit("later", "red");
  const likelyAt = async () => (await get(`${partition}/waiting`)).json[0].forecast.likelyAt;
  await expect.poll(likelyAt).toBe(3 * 3_600_000);
  expect((await get("/")).text).toContain(">Likely to start in 2h (");
});
