import type { Millis } from "../core/base/time.js";
import { type Waiting, waitingOf as waitingOrNull } from "./waiting.js";

export {
  /** @deprecated Format durations in your own code, or use `renderSummary`. */
  renderSpan,
} from "./render-summary.js";
export {
  /** @deprecated Use `summarize(run).utilisation`. */
  utilisationOf,
} from "./utilisation.js";
export {
  /** @deprecated Use the percentiles of `summarize(run)`. */
  percentile,
} from "./waiting.js";

/** @deprecated Use `summarize(run).total.wait`. */
export function waitingOf(waits: readonly Millis[]): Waiting {
  return waitingOrNull(waits) ?? { mean: 0, p50: 0, p95: 0, max: 0 };
}
