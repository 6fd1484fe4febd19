// Serves a scheduler's records and metrics over HTTP on localhost.
import { createServer } from "node:http";
import { Scheduler } from "ganger/host";
import {
  ApplicationHistory,
  dumpState,
  listApplications,
  listEndedApplications,
  listGroups,
  listNodes,
  listNodeUsage,
  listPartitions,
  listUsers,
  metricsContentType,
  queueTree,
  SchedulerMetrics,
} from "ganger/watch";

const lab = { name: "lab", max: { vcore: 8000 } };
const root = { name: "root", submitAcl: "*", queues: [lab] };
const scheduler = new Scheduler({ config: { partitions: [{ name: "default", root }] } });
const metrics = new SchedulerMetrics(scheduler);
const history = new ApplicationHistory(scheduler);

/** Submits requests and records the duration of the call. */
function submit(requests) {
  const begin = performance.now();
  scheduler.submit(requests);
  metrics.took((performance.now() - begin) / 1000);
}

/** The record at a path; undefined if there is none. */
function find(path) {
  const { state } = scheduler;
  const [kind, partitionName, what, name] = path.split("/").map(decodeURIComponent);
  if (kind === "partitions") return listPartitions(state);
  if (kind === "fullstatedump") return dumpState(state, { history });
  if (kind !== "partition") return undefined;
  switch (`${what}/${name ?? ""}`) {
    case "queues/":
      return queueTree(state, partitionName);
    case "nodes/":
      return listNodes(state, partitionName);
    case "node-utilizations/":
      return listNodeUsage(state, partitionName);
    case "usage/users":
      return listUsers(state, partitionName);
    case "usage/groups":
      return listGroups(state, partitionName);
    case "applications/active":
      return listApplications(state, { partitionName }, { history });
    case "applications/ended":
      return listEndedApplications(state, partitionName, history);
    default:
      return what === "queue"
        ? listApplications(state, { partitionName, queuePath: name }, { history })
        : undefined;
  }
}

/** Answers with a status, a type and a text. */
function answer(path) {
  if (path === "/metrics") return [200, metricsContentType, metrics.render()];
  try {
    const record = find(path.replace("/ws/v1/", ""));
    if (record !== undefined) return [200, "application/json", JSON.stringify(record)];
  } catch (fault) {
    return [400, "text/plain", `${fault}\n`];
  }
  return [404, "text/plain", `There is no ${path}.\n`];
}

const server = createServer((request, response) => {
  const [status, type, text] = answer(request.url.replace(/\?.*/, ""));
  response.writeHead(status, { "Content-Type": type }).end(text);
});
server.listen(Number(process.env.PORT ?? 9190), "127.0.0.1", () => {
  console.log(`http://127.0.0.1:${server.address().port}/ws/v1/partitions`);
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
