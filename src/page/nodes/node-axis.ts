import type uPlot from "uplot";
import type { Theme } from "../theme.js";
import { axisStyle, fitLabels } from "../time/time-axis.js";
import type { Rows } from "./rows.js";

const minimum = 15;
const maxLength = 32;

/** An axis with as many node names as fit. */
export function nodeAxis(theme: Theme, names: readonly string[], rows: Rows): uPlot.Axis {
  const lengthLimit = (chart: uPlot) => (chart.width < 500 ? 10 : maxLength);
  return {
    ...axisStyle(theme),
    grid: { show: false },
    ticks: { show: false },
    size: fitLabels,
    splits: () => {
      const every = Math.max(1, Math.ceil((minimum * (rows.bottom - rows.top)) / rows.height));
      const first = Math.ceil(rows.top / every - 0.5);
      const last = Math.floor(rows.bottom / every);
      return Array.from({ length: last - first + 1 }, (_, i) => (first + i) * every + 0.5).filter(
        (at) => at > rows.top && at < rows.bottom,
      );
    },
    values: (chart, splits) =>
      splits.map((at) => shorten(names[Math.floor(at)] ?? "", lengthLimit(chart))),
  };
}

/** Keeps the end of a name, where node names usually differ. */
function shorten(name: string, letters: number): string {
  return name.length <= letters ? name : `…${name.slice(1 - letters)}`;
}
