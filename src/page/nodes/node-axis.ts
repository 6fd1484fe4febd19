import type uPlot from "uplot";
import type { Theme } from "../theme.js";
import { axisLook, fitLabels } from "../time/time-axis.js";
import type { Rows } from "./rows.js";

const least = 15;
const mostLetters = 32;

/** The names of the nodes, as many as have room. */
export function nodeAxis(theme: Theme, names: readonly string[], rows: Rows): uPlot.Axis {
  const room = (chart: uPlot) => (chart.width < 500 ? 10 : mostLetters);
  return {
    ...axisLook(theme),
    grid: { show: false },
    ticks: { show: false },
    size: fitLabels,
    splits: () => {
      const every = Math.max(1, Math.ceil((least * (rows.bottom - rows.top)) / rows.height));
      const first = Math.ceil(rows.top / every - 0.5);
      const last = Math.floor(rows.bottom / every);
      return Array.from({ length: last - first + 1 }, (_, i) => (first + i) * every + 0.5).filter(
        (at) => at > rows.top && at < rows.bottom,
      );
    },
    values: (chart, splits) =>
      splits.map((at) => shorten(names[Math.floor(at)] ?? "", room(chart))),
  };
}

/** Nodes are told apart by how their names end. */
function shorten(name: string, letters: number): string {
  return name.length <= letters ? name : `…${name.slice(1 - letters)}`;
}
