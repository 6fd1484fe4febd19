import type { PageData } from "../../page/page-data.js";
import { renderQuantity } from "../format.js";
import type { ChartContext } from "../time/time-chart.js";
import { type Layer, stackChart } from "./stack-chart.js";
import { Steps } from "./steps.js";
import type { Usage } from "./usage.js";

/** Draws the usage of the whole cluster over time. */
export function fillCluster(
  host: HTMLElement,
  { head, columns }: PageData,
  { running, idle }: Usage,
  charts: ChartContext,
): void {
  const { resource } = head.summary;
  const capacity = new Steps(columns.capacityAt, columns.capacity);
  const layers: Layer[] = [
    { name: `${resource} running`, colour: "--work", steps: running },
    { name: "allocated but idle", colour: "--work", look: "striped", steps: idle },
  ];
  if (columns.sampleStranded.some((amount) => amount > 0)) {
    const steps = new Steps(columns.sampleAt, columns.sampleStranded);
    const name = "stranded (free, but no pending ask fits)";
    layers.push({ name, colour: "--stranded", steps, isCapped: true });
  }
  stackChart(
    host,
    {
      label: `Running, idle and stranded ${resource} over time`,
      height: 240,
      layers,
      lines: [{ name: "capacity", colour: "--ink", look: "line", steps: capacity }],
      render: (amount) => renderQuantity(head, amount),
      unit: head.unit,
    },
    charts,
  );
}
