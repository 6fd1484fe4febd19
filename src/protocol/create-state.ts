import type { ReportMistake } from "../core/base/lenient.js";
import { createState as createSilently, type StartOptions } from "../core/create-state.js";
import { resolveProfile } from "../core/model/profile/profiles.js";
import { reviewConfig } from "../core/model/read-config.js";
import type { SchedulerState } from "../core/model/state.js";
import { type OptionNames, Warnings } from "./warnings.js";

const optionNames: OptionNames<StartOptions> = {
  config: true,
  checksum: true,
  profile: true,
  choices: true,
  timing: true,
  caps: true,
  evictions: true,
  warn: true,
};

/**
 * These keys cause no warning, because callers pass a trace's header, or spread the result of
 * `decodeConfig`.
 */
const copiedFields: readonly string[] = ["format", "seed", "calendarStartAt", "ok", "warnings"];

/**
 * Creates a scheduler state at time 0, without nodes or applications. Only the structure of the
 * configuration is checked: pass untrusted text through `decodeConfig` first. Unknown keys and
 * values of the wrong type are ignored, and reported to `options.warn`.
 *
 * @throws if a name is invalid or duplicated, an ACL is malformed, the profile is unknown, or a
 *   quota, delay or cap is not an integer
 */
export function createState(options: StartOptions): SchedulerState {
  const state = createSilently(options);
  const warnings = new Warnings(options.warn);
  const report: ReportMistake = (_, message) => warnings.report(message);
  const own = Object.entries(options).filter(([name]) => !copiedFields.includes(name));
  warnings.checkOptions("start options", Object.fromEntries(own), optionNames);
  resolveProfile(state.profile.name, options, report);
  reviewConfig(options.config, state.profile.choices, report);
  return state;
}
