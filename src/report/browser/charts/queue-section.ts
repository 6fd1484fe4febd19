import type { PageData } from "../../page/page-data.js";
import { hueName } from "../colours.js";
import { make } from "../dom.js";
import { renderPlural, renderQuantity, renderQueue } from "../format.js";
import type { ChartContext } from "../time/time-chart.js";
import { type Entry, Legend } from "./legend.js";
import { type Layer, stackChart } from "./stack-chart.js";
import { Steps } from "./steps.js";
import { usageOf } from "./usage.js";

const maxCharts = 12;

const entries = {
  running: { name: "running", colour: "--work" },
  idle: { name: "allocated but idle", colour: "--work", look: "striped" },
  share: { name: "fair share", colour: "--soft", look: "dotted" },
  guaranteed: { name: "guaranteed", colour: "--ink", look: "dashed" },
  max: { name: "max", colour: "--ink", look: "line" },
  partition: { name: "partition capacity", colour: "--stranded", look: "line" },
} as const satisfies Record<string, Entry>;

const quotas = ["guaranteed", "max", "partition"] as const;

/** Draws usage against quota for the queues that used the most. */
export function fillQueues(
  host: HTMLElement,
  data: PageData,
  order: readonly number[],
  charts: ChartContext,
): void {
  const { head, columns } = data;
  const active = new Set(columns.barJob.map((job) => columns.jobQueue[job] ?? 0));
  const shown = order.filter((queue) => active.has(queue));
  const set = quotas.filter((quota) =>
    head.queues.some((queue) => typeof queue[quota] === "number"),
  );
  const legend = [
    entries.running,
    entries.idle,
    entries.share,
    ...set.map((quota) => entries[quota]),
  ];
  const grid = make("div", { class: "grid" });
  host.append(new Legend(legend).element, grid);
  for (const queue of shown.slice(0, maxCharts)) {
    drawQueue(grid, data, queue, hueName(order.indexOf(queue)), charts);
  }
  if (shown.length > maxCharts) {
    const text = `The queue table lists ${renderPlural(shown.length - maxCharts, "more queue")}.`;
    host.append(make("p", { class: "hint" }, text));
  }
}

function drawQueue(
  grid: HTMLElement,
  data: PageData,
  queue: number,
  colour: string,
  charts: ChartContext,
): void {
  const { head, columns } = data;
  const path = head.queues[queue]?.path ?? "";
  const { running, idle } = usageOf(columns, queue);
  const output = make("output");
  const figure = make("figure", {}, make("figcaption", {}, renderQueue(path), output));
  grid.append(figure);
  stackChart(
    figure,
    {
      label: `Usage of queue ${path} over time`,
      height: 160,
      layers: [
        { ...entries.running, colour, steps: running },
        { ...entries.idle, colour, steps: idle },
      ],
      lines: linesOf(data, queue),
      render: (amount) => renderQuantity(head, amount),
      unit: head.unit,
      onPointer: ([amount]) => {
        output.textContent = amount === undefined ? "" : `${amount} ${head.summary.resource}`;
      },
    },
    charts,
  );
}

function linesOf({ head, columns }: PageData, queue: number): Layer[] {
  const { sampleAt: at, queueEntitled } = columns;
  const shares = queueEntitled.subarray(queue * at.length, (queue + 1) * at.length);
  const limits = quotas.flatMap((quota) => {
    const amount = head.queues[queue]?.[quota] ?? null;
    if (amount === null) return [];
    return [{ ...entries[quota], steps: Steps.fromChanges(new Map([[0, amount]])) }];
  });
  // Partitions that share one job order have no fair share of their own.
  if (shares.every((amount) => amount === 0)) return limits;
  return [{ ...entries.share, steps: new Steps(at, shares) }, ...limits];
}
