import type { Request } from "../core/contract/input.js";
import { quote } from "../query/render-amount.js";
import type { Proposal } from "../query/what-if.js";
import { type Asked, isCalled, standingsOf } from "./asked.js";
import { loadObjects } from "./load-cluster.js";
import { loadQueues, type QueuesRefused } from "./load-queues.js";
import type { WhatIfArguments } from "./question-arguments.js";

/** What somebody thinks of doing, in the words of the core; or why that makes no sense. */
export type ProposalRead = { readonly ok: true; readonly proposal: Proposal } | QueuesRefused;

type Part = { readonly ok: true; readonly requests: readonly Request[] } | QueuesRefused;

/** Turns what was given on the command line into one proposal. */
export function readProposal(asked: Asked, what: WhatIfArguments): ProposalRead {
  const queues = what.newQueues === undefined ? undefined : loadQueues(what.newQueues);
  if (queues?.ok === false) return queues;
  const requests: Request[] = [];
  for (const read of [endApplication, removeNode, addNodes, submitJob]) {
    const part = read(asked, what);
    if (!part.ok) return part;
    requests.push(...part.requests);
  }
  const config = queues === undefined ? {} : { config: queues.config };
  const asking = new Set(
    requests.flatMap((request) => (request.kind === "ask" ? [request.applicationID] : [])),
  );
  const explain = [...asking].map((applicationID) => ({ applicationID }));
  return { ok: true, proposal: { requests, advanceBy: what.span, explain, ...config } };
}

function endApplication(asked: Asked, { end }: WhatIfArguments): Part {
  if (end === undefined) return nothing;
  const meant = standingsOf(asked).filter((standing) => isCalled(standing, end));
  if (meant.length === 0) return refuse(`there is no application or pod ${quote(end)}`);
  return told(meant.map(({ applicationID }) => ({ kind: "removeApplication", applicationID })));
}

function removeNode({ state }: Asked, { removeNode: nodeID }: WhatIfArguments): Part {
  if (nodeID === undefined) return nothing;
  const partition = state.partitions.find(({ nodes }) => nodes.has(nodeID));
  if (partition === undefined) return refuse(`there is no node ${quote(nodeID)}`);
  return told([{ kind: "node", nodeID, action: "DECOMISSION", partitionName: partition.name }]);
}

function addNodes({ state, cluster }: Asked, { addNodes: more }: WhatIfArguments): Part {
  if (more === undefined) return nothing;
  const { like, count } = more;
  const changes = cluster?.planNodes(like, count);
  if (cluster !== null && changes !== undefined) return told(cluster.ask(changes));
  for (const { name: partitionName, nodes } of state.partitions) {
    const node = nodes.get(like);
    if (node === undefined) continue;
    const { attributes, total: schedulableResource } = node;
    const shape = { partitionName, attributes, schedulableResource };
    return told(
      Array.from({ length: count }, (_, i) => {
        return { kind: "node", nodeID: `${like}-new-${i + 1}`, action: "CREATE", ...shape };
      }),
    );
  }
  return refuse(`there is no node ${quote(like)}`);
}

function submitJob({ cluster }: Asked, { job }: WhatIfArguments): Part {
  if (job === undefined) return nothing;
  if (cluster === null) return refuse("--job needs a Kubernetes cluster, not --state");
  const read = loadObjects(job);
  if (!read.ok) return read;
  const planned = cluster.plan(read.objects);
  return planned.ok ? told(cluster.ask(planned.changes)) : refuse(`${job}: ${planned.message}`);
}

const nothing: Part = { ok: true, requests: [] };

function told(requests: readonly Request[]): Part {
  return { ok: true, requests };
}

function refuse(message: string): Part {
  return { ok: false, message };
}
