import type uPlot from "uplot";
import type { PageHead } from "../../page/page-data.js";
import type { Theme } from "../theme.js";
import { axisStyle, fitLabels } from "../time/time-axis.js";
import type { Rows } from "./rows.js";

const labelHeight = 15;

/** An axis on the right that names the visible topology domains. */
export function domainAxis(theme: Theme, head: PageHead, rows: Rows): uPlot.Axis {
  return {
    ...axisStyle(theme),
    scale: "y",
    side: 1,
    grid: { show: false },
    ticks: { show: false },
    size: fitLabels,
    splits: () => labelRows(head, rows),
    values: (_, splits) => splits.map((row) => findDomain(head, row) ?? ""),
  };
}

/** The name of a node's domain; undefined if the cluster has no topology. */
export function findDomain({ domains }: PageHead, node: number): string | undefined {
  return domains.filter(({ firstNode }) => firstNode <= node).at(-1)?.name;
}

/** Draws a line between domains, unless the lines would hide the bars. */
export function drawDomainBorders(
  chart: uPlot,
  { domains }: PageHead,
  rows: Rows,
  theme: Theme,
): void {
  const { ctx, bbox } = chart;
  const visible = domains.filter(
    ({ firstNode }) => firstNode > rows.top && firstNode < rows.bottom,
  );
  if (visible.length > rows.height / 6) return;
  ctx.save();
  ctx.fillStyle = theme.colour("--ink");
  for (const { firstNode } of visible) {
    const y = Math.round(chart.valToPos(firstNode, "y", true) - devicePixelRatio);
    ctx.fillRect(bbox.left, y, ctx.canvas.width - bbox.left, devicePixelRatio);
  }
  ctx.restore();
}

/** The middle of the visible part of each domain, skipping labels that would overlap. */
function labelRows({ domains }: PageHead, { top, bottom, height }: Rows): number[] {
  const gap = (labelHeight * (bottom - top)) / height;
  const rows: number[] = [];
  for (const [i, { firstNode }] of domains.entries()) {
    const from = Math.max(top, firstNode);
    const to = Math.min(bottom, domains[i + 1]?.firstNode ?? bottom);
    const middle = (from + to) / 2;
    if (from < to && middle >= (rows.at(-1) ?? -gap) + gap) rows.push(middle);
  }
  return rows;
}
