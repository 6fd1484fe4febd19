import { type LoadedRun, loadRun } from "../../cli/input/load-run.js";
import { renderIssues } from "../../cli/input/render-issues.js";
import { settingsFrom } from "../../cli/input/run-settings.js";
import { workloadArguments } from "../../cli/input/workload-arguments.js";
import { optional } from "../../core/base/optional.js";
import type { Request } from "../../core/contract/input.js";
import type { Effect } from "../../core/contract/response.js";
import type { SchedulerState } from "../../core/model/state.js";
import { renderCount } from "../../report/browser/format.js";
import type { PageData } from "../../report/page/page-data.js";
import { Recorder } from "../../report/page/recorder.js";
import { pageData } from "../../report/page/run-page.js";
import { type Progress, simulate } from "../../sim/run/simulate.js";
import type { Stay } from "../../sim/run/stay.js";
import { memberCount, type Workload } from "../../sim/workload.js";
import { argumentsOf, listsNodes, textNameOf } from "../command.js";
import type { Input } from "../messages.js";
import { mount } from "./input-files.js";

/** The calls of one timestamp, and the state after them. States share most of their memory. */
export interface Step {
  readonly state: SchedulerState;
  readonly calls: readonly (readonly [readonly Request[], readonly Effect[]])[];
}

/** A simulation with all its states. */
export interface RecordedRun {
  readonly input: Input;
  readonly workload: Workload;
  readonly stays: readonly Stay[];
  readonly steps: readonly Step[];
  readonly page: PageData;
}

/** The largest run that is simulated. A worker that runs out of memory crashes its page too. */
const limits = { nodes: 20_000, members: 200_000, steps: 50_000, messages: 1_000_000 };

/** Simulates an input as `ganger simulate` does. Throws if it is invalid or too large. */
export async function recordRun(
  input: Input,
  onProgress: (progress: Progress) => void,
): Promise<RecordedRun> {
  const { workload, settings, warnings, gapCause } = await load(input);
  const members = workload.jobs.reduce((sum, job) => sum + memberCount(job), 0);
  checkLimit("members", members);
  checkLimit("nodes", workload.nodes.length);
  const recorder = new Recorder({ ...workload, warnings });
  const steps: Step[] = [];
  const stays: Stay[] = [];
  let calls: Step["calls"][number][] = [];
  let messages = 0;
  const record = simulate(workload, settings, {
    onStay(stay) {
      recorder.onStay(stay);
      stays.push(stay);
    },
    onCall(at, requests, { effects }) {
      recorder.onCall(at, requests);
      calls.push([requests, effects]);
      messages += requests.length + effects.length;
      checkLimit("messages", messages);
    },
    onProgress(progress) {
      const earlier = steps.at(-1)?.state.now === progress.now ? steps.pop() : undefined;
      steps.push({ state: progress.state, calls: earlier?.calls.concat(calls) ?? calls });
      calls = [];
      checkLimit("steps", steps.length);
      onProgress(progress);
    },
  });
  const page = pageData({ ...record, ...optional("gapCause", gapCause) }, recorder, []);
  return { input, workload, stays, steps, page };
}

async function load(input: Input): Promise<LoadedRun> {
  const { text, log } = input;
  const workloadFile =
    log?.file ?? (log?.scenario ? new File([log.scenario], log.name) : undefined);
  if (log && !workloadFile)
    throw new Error(`Open ${log.name} again. Its options and queues are kept.`);
  const name = textNameOf(input);
  await mount([new File([text], name)].concat(log?.attachments ?? [], workloadFile ?? []));
  const [file, options] = argumentsOf(input);
  const workload = workloadArguments(file, options);
  const loaded = loadRun({ workload, settings: settingsFrom(options), seed: undefined });
  const ignoresNodes = log && listsNodes(text) && options.get("nodes") !== name;
  const advice = log?.scenario ? "" : `; set --nodes to ${name}`;
  const notes = ignoresNodes ? [`${name}: its nodes are not used${advice}`] : [];
  if (log?.unmapped) notes.push(`${log.name}: the proposed --columns leaves out ${log.unmapped}`);
  if (loaded.ok) return { ...loaded, warnings: [...notes, ...loaded.warnings] };
  if ("message" in loaded) throw new Error(loaded.message);
  throw new Error(renderIssues(loaded.file, loaded.issues.slice(0, 1)).trimEnd());
}

function checkLimit(what: keyof typeof limits, amount: number): void {
  if (amount <= limits[what]) return;
  const excess = `more than ${renderCount(limits[what])} ${what}`;
  throw new Error(`This run is too large for the playground: ${excess}. Use the command line.`);
}
