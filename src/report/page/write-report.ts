import { readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import type { Comparison } from "../comparison/compare-runs.js";
import type { Sample } from "../sample.js";
import type { ReportedRun } from "../summary.js";
import { type ComparisonPage, comparisonPage } from "./comparison-page.js";
import { packPage } from "./pack.js";
import type { PageData } from "./page-data.js";
import { comparisonPrefix } from "./page-data.js";
import type { Recorder } from "./recorder.js";
import { pageData } from "./run-page.js";

/** The page template. Only the built copy in dist is bundled and opens in a browser. */
const page = new URL("../browser/index.html", import.meta.url);

/** The marker in the template that the data replaces. */
const slot = "data-of-the-run";

/**
 * Renders a run as one self-contained HTML file. The data is embedded as base64, so names in a
 * workload cannot become markup.
 *
 * @param recorder  must have observed this run
 * @param samples  in time order; needed for fair shares, stranded capacity and pending reasons
 * @param template  the page without data, as built by `npm run build`
 */
export function writeReport(
  run: ReportedRun,
  recorder: Recorder,
  samples: readonly Sample[] = [],
  template: string = readFileSync(page, "utf8"),
): string {
  return writePage(pageData(run, recorder, samples), template);
}

/** Embeds the data of a run in the template. */
export function writePage(data: PageData, template: string = readFileSync(page, "utf8")): string {
  return template.replace(slot, gzipSync(packPage(data)).toString("base64"));
}

/** The options of `writeComparison`. `findings` replaces the comparison's own verdict. */
interface ComparisonOptions extends Partial<Pick<ComparisonPage, "origin" | "findings">> {
  /** The page without data. Default: the one in the package. */
  readonly template?: string;
}

/** Renders a comparison as one self-contained HTML file, from the same template. */
export function writeComparison(
  comparison: Comparison,
  warnings: readonly string[] = [],
  { template = readFileSync(page, "utf8"), ...own }: ComparisonOptions = {},
): string {
  const packed = gzipSync(JSON.stringify({ ...comparisonPage(comparison, warnings), ...own }));
  return template.replace(slot, comparisonPrefix + packed.toString("base64"));
}
