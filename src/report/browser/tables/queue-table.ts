import type { PageData } from "../../page/page-data.js";
import { renderHours } from "../../sums.js";
import { renderCount, renderQuantity, renderQueue, renderTime } from "../format.js";
import { type Column, Table } from "./table.js";

/** The table of all queues. */
export function fillQueueTable(host: HTMLElement, { head }: PageData): void {
  const { resource } = head.summary;
  const queues = head.summary.queues.map((each) => ({
    ...each,
    queue: each.displayName ?? each.queue,
  }));
  const bounds = new Map(head.queues.map((queue) => [queue.path, queue]));
  const figure = (
    title: string,
    value: (queue: (typeof queues)[number]) => number | null,
    render: (value: number) => string,
  ): Column => {
    const values = queues.map(value);
    return {
      title,
      isNumber: true,
      key: (row) => values[row] ?? -1,
      text: (row) => {
        const known = values[row] ?? null;
        return known === null ? "–" : render(known);
      },
    };
  };
  const name = (row: number) => renderQueue(queues[row]?.queue ?? "");
  const amount = (value: number) => renderQuantity(head, value);
  const short = resource.replace(/^.*\//, "");
  new Table(host, {
    noun: "queue",
    rows: queues.length,
    filterFor: (words) => (row) =>
      [queues[row]?.queue, head.summary.queues[row]?.queue].some((path) =>
        path?.toLowerCase().includes(words),
      ),
    columns: [
      { title: "queue", text: name, key: name },
      figure("jobs", (queue) => queue.applications, renderCount),
      figure("gangs", (queue) => queue.gangs, renderCount),
      figure("mean wait", ({ wait }) => wait?.mean ?? null, renderTime),
      figure("median wait", ({ wait }) => wait?.p50 ?? null, renderTime),
      figure("p95 wait", ({ wait }) => wait?.p95 ?? null, renderTime),
      figure("longest wait", ({ wait }) => wait?.max ?? null, renderTime),
      figure(`${short} hours`, (queue) => queue.hours, renderHours),
      figure("guaranteed", ({ queue }) => bounds.get(queue)?.guaranteed ?? null, amount),
      figure("max", ({ queue }) => bounds.get(queue)?.max ?? null, amount),
    ],
  });
}
