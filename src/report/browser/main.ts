import "uplot/dist/uPlot.min.css";
import "./styles/theme.css";
import "./styles/page.css";
import "./styles/charts.css";
import "./styles/tables.css";
import "./styles/comparison.css";
import licence from "uplot/LICENSE?raw";
import type { ComparisonPage } from "../page/comparison-page.js";
import { unpackPage } from "../page/pack.js";
import { comparisonPrefix, type PageData } from "../page/page-data.js";
import { fillCluster } from "./charts/cluster-section.js";
import { fillPendingReasons } from "./charts/pending-section.js";
import { fillQueues } from "./charts/queue-section.js";
import { busyUntil, usageOf } from "./charts/usage.js";
import { fillCauses } from "./charts/wait-causes.js";
import { fillWaits } from "./charts/wait-section.js";
import { rankQueues } from "./colours.js";
import { drawComparison } from "./comparison.js";
import { find, make } from "./dom.js";
import { nodeBars } from "./nodes/node-bars.js";
import { fillNodes } from "./nodes/nodes-section.js";
import { fillHeader } from "./run-header.js";
import { Selection } from "./selection.js";
import { fillCalibration } from "./tables/calibration-table.js";
import { fillJobTable } from "./tables/job-table.js";
import { fillQueueTable } from "./tables/queue-table.js";
import { fillCosts, fillFlavors, fillPartitions } from "./tables/summary-tables.js";
import { Theme } from "./theme.js";
import { fillToolbar } from "./time/toolbar.js";
import { View } from "./time/view.js";

const theme = new Theme();
try {
  const data = await readData(find("data").textContent ?? "");
  if ("findings" in data) drawComparison(data, theme);
  else draw(data);
} catch (error) {
  const text = `This report cannot be shown: ${error instanceof Error ? error.message : error}`;
  find("run").replaceChildren(make("p", { class: "opening", role: "alert" }, text));
  throw error;
}

function draw(data: PageData): void {
  const { head, columns } = data;
  find("data").remove();
  fillHeader(find("run"), head, theme);
  find("main").hidden = false;
  const bars = nodeBars(columns);
  const view = new View(endOf(data), head.beginsAt, bars);
  const usage = usageOf(columns);
  const to = busyUntil(usage, view.end);
  // A log's time starts at midnight, which can be long before its first job.
  const firstAt = columns.jobSubmitted.reduce((first, at) => Math.min(first, at), to);
  // Before its export window, a log has only the few jobs that lasted until then.
  const windowAt = head.summary.utilisation.window?.from ?? 0;
  const from = windowAt > firstAt ? windowAt : firstAt > to / 10 ? firstAt : 0;
  const { period } = head;
  if (period && period.from < period.to) view.show(period.from, period.to);
  else view.show(from < to ? from : 0, to);
  const charts = { view, theme };
  const selection = new Selection();
  const queues = rankQueues(columns, head.queues.length);
  fillToolbar(find("toolbar"), view);
  fillNodes(find("nodes"), data, bars, queues, charts, selection);
  fillCluster(find("cluster"), data, usage, charts);
  fillQueues(find("queues"), data, queues.order, charts);
  fillPendingReasons(find("obstacles"), data, charts);
  fillWaits(find("waits"), data, theme);
  fillCauses(find("causes"), head.summary);
  fillCalibration(find("calibration"), head.summary);
  fillPartitions(find("cluster"), head.summary);
  fillFlavors(find("cluster"), head.summary);
  fillCosts(find("costs"), head.summary);
  fillQueueTable(find("queue-table"), data);
  fillJobTable(find("job-table"), data, bars, selection);
  const title = make("summary", {}, "Charts by uPlot");
  find("footer").append(make("details", {}, title, make("pre", {}, licence)));
}

/** The time of the last release or sample. */
function endOf({ columns }: PageData): number {
  const { barFrom, barLasts, sampleAt } = columns;
  const last = barFrom.reduce(
    (maximum, from, bar) => Math.max(maximum, from + (barLasts[bar] ?? 0)),
    1000,
  );
  return Math.max(last, sampleAt.at(-1) ?? 0);
}

/** Decodes the gzipped, base64-encoded data embedded in the page. */
async function readData(text: string): Promise<PageData | ComparisonPage> {
  const packed = bytesOf(text.replace(comparisonPrefix, "").trim());
  const stream = new Blob([packed]).stream().pipeThrough(new DecompressionStream("gzip"));
  if (text.startsWith(comparisonPrefix)) return new Response(stream).json();
  return unpackPage(new Uint8Array(await new Response(stream).arrayBuffer()));
}

function bytesOf(base64: string): Uint8Array<ArrayBuffer> {
  const letters = atob(base64);
  const bytes = new Uint8Array(letters.length);
  for (let i = 0; i < letters.length; i++) bytes[i] = letters.charCodeAt(i);
  return bytes;
}
