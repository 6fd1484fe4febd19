import { compare } from "../../core/base/order.js";
import type { Partition } from "../../core/model/partition/partition.js";
import type { Queue } from "../../core/model/queue/queue.js";
import { amountOf, type Resources, typesOf } from "../../core/model/resources/resources.js";
import { type FairShare, fairSharesOf } from "../../query/entitlement/fair-shares.js";
import { renderAmount } from "../../query/render-amount.js";
import { ownMax } from "../records/queue.js";
import type { Filter } from "./filter.js";
import { type Html, html } from "./html.js";
import type { View } from "./job-tables.js";
import { renderBar } from "./resource-use.js";

/** The queues of a partition, each before its descendants. */
export function listQueues({ queues }: Partition, filter: Filter): Queue[] {
  // A space sorts before every character of a queue name.
  const keyOf = ({ path }: Queue): string => path.replaceAll(".", " ");
  return [...queues.rows()]
    .filter(({ path }) => filter.hasQueue(path))
    .sort((a, b) => compare(keyOf(a), keyOf(b)));
}

/** A row for each resource of each queue. */
export function renderQueues(queues: readonly Queue[], view: View): Html {
  const shares = fairSharesOf(view.source.state, view.partition.name);
  const amounts = ["Used", "Guaranteed", "Fair share", "Maximum", "Pending"];
  return html`<table>
<thead><tr><th>Queue</th><th>Resource</th>
${amounts.map((name) => html`<th class="amount">${name}</th>`)}
<th>Of the cluster</th></tr></thead>
${queues.map((queue) => rowsOf(queue, shares.get(queue.path), view))}
</table>
<p class="soft">Orange is usage above a guarantee, which other queues may reclaim.
The line marks the guarantee. Only queues that share by weight have a fair share.</p>`;
}

function rowsOf(queue: Queue, share: FairShare | undefined, { partition, linkTo }: View): Html {
  const { path, allocated, pending, settings } = queue;
  const [guaranteed, max] = [settings.guaranteed?.max, ownMax(partition, queue) ?? undefined];
  const limited = settings.parent === null ? [] : [guaranteed, max];
  const named = [allocated, pending, ...limited].flatMap((each) => typesOf(each ?? {}));
  // Every pod uses a pod slot, which matters only where a queue limits them.
  const isShown = (type: string): boolean =>
    type !== "pods" || limited.some((each) => each?.[type] !== undefined);
  const types = [...new Set(named)].filter(isShown).sort(compare);
  const names = path.split(".");
  const name = html`<th rowspan="${Math.max(1, types.length)}"
style="padding-left: ${names.length - 1}rem">
<a href="${linkTo("queue", path)}" title="${path}">${names.at(-1)}</a></th>`;
  if (types.length === 0)
    return html`<tbody><tr>${name}<td colspan="7" class="soft">idle</td></tr></tbody>`;
  const rows = types.map((type, i) => {
    const cell = (amounts: Resources | undefined, absent = "–"): Html => {
      const amount = amounts?.[type];
      const text = amount === undefined ? absent : renderAmount(type, amount);
      return html`<td class="amount">${text}</td>`;
    };
    const limits = [guaranteed, share?.resources, max].map((each) => cell(each));
    const [used, guarantee] = [amountOf(allocated, type), guaranteed?.[type]];
    const layers = { borrowed: used, used: Math.min(used, guarantee ?? used), guarantee };
    return html`<tr>${i === 0 && name}<td>${type}</td>
${cell(allocated, "0")}${limits}${cell(pending, "0")}
<td>${renderBar(used, amountOf(partition.total, type), layers)}</td></tr>`;
  });
  return html`<tbody>${rows}</tbody>`;
}
