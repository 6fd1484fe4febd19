// Serves a scheduler's status page, records and metrics over HTTP on localhost.
import { createServer } from "node:http";
import { Scheduler } from "ganger/host";
import {
  ApplicationHistory,
  dumpState,
  metricsContentType,
  SchedulerMetrics,
  statusHandler,
} from "ganger/watch";

const lab = { name: "lab", max: { vcore: 8000 } };
const root = { name: "root", submitAcl: "*", queues: [lab] };
const config = { partitions: [{ name: "default", root }] };
const scheduler = new Scheduler({ config });
const metrics = new SchedulerMetrics(scheduler);
const history = new ApplicationHistory(scheduler);

/** Submits requests and records the duration of the call. */
function submit(requests) {
  const begin = performance.now();
  scheduler.submit(requests);
  metrics.took((performance.now() - begin) / 1000);
}

const status = statusHandler(scheduler, { history });

const server = createServer((request, response) => {
  const send = (type, text) => response.writeHead(200, { "Content-Type": type }).end(text);
  if (request.url === "/metrics") send(metricsContentType, metrics.render());
  else if (request.url === "/ws/v1/fullstatedump")
    send("application/json", JSON.stringify(dumpState(scheduler.state, { history })));
  else status(request, response);
});
server.listen(Number(process.env.PORT ?? 9190), "127.0.0.1", () => {
  console.log(`http://127.0.0.1:${server.address().port}/`);
});

// Sample data: one application runs and the other is pending.
const vcore = { resourceAsk: { vcore: 5000 } };
submit([
  { kind: "node", nodeID: "n1", action: "CREATE", schedulableResource: { vcore: 16000 } },
  ...["first", "second"].flatMap((applicationID) => [
    { kind: "addApplication", applicationID, queueName: "root.lab", ugi: { user: "ada" } },
    { kind: "ask", applicationID, allocationKey: `${applicationID}-1`, ...vcore },
  ]),
]);
