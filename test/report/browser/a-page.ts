import { kindOf, type PageData } from "../../../src/report/page/page-data.js";
import { pageData } from "../../../src/report/page/run-page.js";
import type { StayEnd } from "../../../src/sim/run/stay.js";
import { aLab } from "../a-lab.js";

/** An allocation. By default it runs at once and ends normally. */
export interface Bar {
  readonly job: number;
  readonly from: number;
  readonly to: number;
  readonly node?: number;
  readonly amount?: number;
  readonly idle?: number;
  readonly placeholder?: boolean;
  readonly end?: StayEnd;
}

/** Page data with these bars on 4-GPU nodes. */
export function aPage(
  nodes: number,
  bars: readonly Bar[],
  away: readonly { readonly node: number; readonly from: number; readonly lasts: number }[] = [],
): PageData {
  const { run, recorder, samples } = aLab({ nodes, jobs: 10 });
  const { head, columns } = pageData(run, recorder, samples);
  const column = (value: (bar: Bar) => number) => Float64Array.from(bars, value);
  return {
    head,
    columns: {
      ...columns,
      nodeCapacity: new Float64Array(nodes).fill(4),
      awayNode: Float64Array.from(away, ({ node }) => node),
      awayFrom: Float64Array.from(away, ({ from }) => from),
      awayLasts: Float64Array.from(away, ({ lasts }) => lasts),
      barJob: column(({ job }) => job),
      barNode: column(({ node }) => node ?? 0),
      barFrom: column(({ from }) => from),
      barIdle: column(({ idle }) => idle ?? 0),
      barLasts: column(({ from, to }) => to - from),
      barMembers: column(() => 1),
      barAmount: column(({ amount }) => amount ?? 1),
      barKind: column(({ end, placeholder }) => kindOf(end ?? "ended", placeholder ?? false)),
    },
  };
}
