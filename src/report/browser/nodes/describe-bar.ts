import type { PageData } from "../../page/page-data.js";
import { describeWait } from "../charts/wait-causes.js";
import { renderInstant, renderPlural, renderQuantity, renderQueue, renderTime } from "../format.js";
import { findDomain } from "./domains.js";
import { markOf, marks } from "./marks.js";
import { type NodeBars, nodeOf } from "./node-bars.js";

/** The tooltip of a bar: a title and detail lines. */
export function describeBar({ head, columns }: PageData, bars: NodeBars, bar: number): string[] {
  const job = bars.job[bar] ?? 0;
  const [from, to] = [bars.from[bar] ?? 0, bars.to[bar] ?? 0];
  const queue = head.queues[columns.jobQueue[job] ?? 0]?.path ?? "";
  const user = head.users[columns.jobUser[job] ?? 0] ?? "";
  const { resource } = head.summary;
  const amount = `${renderQuantity(head, bars.amount[bar] ?? 0)} ${resource}`;
  const members = columns.jobMembers[job] ?? 0;
  const total = `${renderQuantity(head, columns.jobAmount[job] ?? 0)} ${resource}`;
  const isPlaceholder = (bars.kind[bar] ?? 0) % 2 === 1;
  const pods = renderPlural(bars.members[bar] ?? 1, isPlaceholder ? "placeholder" : "member");
  const period = [from, to].map((at) => renderInstant(head.beginsAt, at)).join(" to ");
  const node = nodeOf(bars, bar);
  const domain = findDomain(head, node);
  const waited = describeWait(columns, job);
  return [
    head.jobs[job] ?? "",
    `${renderQueue(queue)} · ${user}`,
    ...(members > (bars.members[bar] ?? 1) ? [`${members} members with ${total} in all`] : []),
    `${pods} with ${amount} on ${head.nodes[node] ?? ""}${domain ? ` (${domain})` : ""}`,
    `${period} (${renderTime(to - from)})`,
    ...(waited === "" ? [] : [`why it waited: ${waited}`]),
    ...describeEnd(bars, bar, isPlaceholder),
  ];
}

function describeEnd(bars: NodeBars, bar: number, isPlaceholder: boolean): string[] {
  const idle = (bars.worksFrom[bar] ?? 0) - (bars.from[bar] ?? 0);
  const mark = markOf(bars.kind[bar] ?? 0);
  const meaning = marks.find(([each]) => each === mark)?.[1];
  return [
    ...(idle > 0 && !isPlaceholder ? [`waited ${renderTime(idle)} for the rest of its gang`] : []),
    ...(meaning === undefined ? [] : [meaning]),
  ];
}
