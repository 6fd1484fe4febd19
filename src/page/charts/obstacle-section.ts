import type { PageData } from "../../report/page/page-data.js";
import { hueName, hues } from "../colours.js";
import { make } from "../dom.js";
import type { Stage } from "../time/time-chart.js";
import { renderCount } from "../words.js";
import { obstacleWords } from "./obstacle-words.js";
import { type Layer, stackChart } from "./stack-chart.js";
import { Steps } from "./steps.js";

/** How many members and placeholders waited over time, by what was in their way. */
export function fillObstacles(host: HTMLElement, { head, columns }: PageData, stage: Stage): void {
  const at = columns.sampleAt;
  if (head.obstacles.length === 0) {
    const why =
      at.length > 1 ? "Nobody waited when the cluster was looked at." : "Nobody has noted it.";
    host.append(make("p", { class: "hint" }, why));
    return;
  }
  const valuesOf = (kind: number) =>
    columns.waiting.subarray(kind * at.length, (kind + 1) * at.length);
  const layers: Layer[] = head.obstacles.slice(0, hues).map((kind, rank) => ({
    name: obstacleWords[kind],
    colour: hueName(rank),
    steps: new Steps(at, valuesOf(rank)),
  }));
  const others = head.obstacles.slice(hues).map((_, i) => valuesOf(hues + i));
  if (others.length > 0) {
    const values = at.map((_, i) => others.reduce((sum, each) => sum + (each[i] ?? 0), 0));
    layers.push({ name: "anything else", colour: hueName(hues), steps: new Steps(at, values) });
  }
  host.append(
    make("p", { class: "hint" }, "Members and placeholders that waited for room, because …"),
  );
  const render = (count: number) => renderCount(count);
  const label = "Members that waited over time, by reason";
  stackChart(host, { label, height: 240, layers, lines: [], render, unit: 1 }, stage);
}
