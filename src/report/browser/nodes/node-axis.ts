import type uPlot from "uplot";
import type { Theme } from "../theme.js";
import { axisStyle, fitLabels } from "../time/time-axis.js";
import type { Rows } from "./rows.js";

/** The least distance between two node names, in CSS pixels. */
const minimum = 15;
/** For each letter of a name, the chart needs this many pixels of width. */
const widthPerLetter = 22;

/** An axis with as many node names as fit. */
export function nodeAxis(theme: Theme, names: readonly string[], rows: Rows): uPlot.Axis {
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
      splits.map((at) => shorten(names[Math.floor(at)] ?? "", chart.width / widthPerLetter)),
  };
}

/** Keeps both ends of a name, where pools and their nodes usually differ. */
function shorten(name: string, letters: number): string {
  const end = Math.floor(letters / 2);
  return name.length <= 2 * end + 1 ? name : `${name.slice(0, end)}…${name.slice(-end)}`;
}
