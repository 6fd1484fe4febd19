import { optional } from "../../core/base/optional.js";
import { encodeHeader, encodeLine } from "../../protocol/trace.js";
import type { TraceHeader } from "../../protocol/trace-header.js";
import { gateOf, type Witness } from "../../sim/run/simulate.js";
import type { SimulationSettings } from "../../sim/settings.js";
import type { Workload } from "../../sim/workload.js";
import type { OutputFile } from "./output-file.js";

/** Writes a trace header, and returns an observer that writes each call's requests and effects. */
export function traceInto(
  file: OutputFile,
  workload: Workload,
  settings: SimulationSettings,
): Witness {
  file.write(encodeHeader(headerOf(workload, settings)));
  return {
    onCall(at, requests, response) {
      file.write(encodeLine({ at, requests }));
      file.write(encodeLine({ at, effects: response.effects }));
    },
  };
}

function headerOf(workload: Workload, settings: SimulationSettings): TraceHeader {
  const { profile, seed } = settings;
  const choices = { startGate: gateOf(workload, settings) };
  return {
    format: 1,
    config: workload.config,
    profile,
    choices,
    seed,
    ...optional("calendarStartAt", workload.calendarStartAt),
  };
}
