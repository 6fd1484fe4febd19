import type { Inspection, Offer } from "./messages.js";
import backfill from "./presets/backfill.yaml?raw";
import deadlock from "./presets/deadlock.yaml?raw";
import placeholders from "./presets/placeholders.yaml?raw";
import quotas from "./presets/quotas.yaml?raw";
import reclaim from "./presets/reclaim.yaml?raw";
import topology from "./presets/topology.yaml?raw";

/** A small scenario in which one job waits for one reason. */
export interface Preset {
  readonly title: string;
  readonly text: string;
  readonly lesson: string;
  /** The page opens at the submission of this job. */
  readonly job: string;
  /** A replacement in the text that is offered besides the remedies of `explain`. */
  readonly edit: readonly [label: string, from: string, to: string];
  /** Whether the edit shows what does not help. */
  readonly isCounterexample?: boolean;
}

/** The presets. Links name them by their titles in lower case. */
export const presets: readonly [Preset, ...Preset[]] = [
  {
    title: "Deadlock",
    text: deadlock,
    lesson:
      "Each job needs three of the four nodes. Placed member by member, they get two each, and " +
      "neither runs until they time out. A start gate places a gang whole or not at all.",
    job: "speech",
    edit: ["start gangs whole (startGate: fit)", 'startGate: "off"', "startGate: fit"],
  },
  {
    title: "Placeholders",
    text: placeholders,
    lesson:
      "“train” holds two nodes with placeholders and waits for a third. Step forward and watch " +
      "the messages below: the placeholders time out, and on the next try members replace them.",
    job: "train",
    edit: ["extend its timeout to 10m", "placeholderTimeout: 5m", "placeholderTimeout: 10m"],
  },
  {
    title: "Backfill",
    text: backfill,
    lesson:
      "All nodes are reserved for “wide”, from the end of “first”. “short” may use one until " +
      "then. “cautious” would end in time too, but it declares a limit of four hours.",
    job: "cautious",
    edit: ["lower its run-time limit to 40m", "runTimeLimit: 4h", "runTimeLimit: 40m"],
  },
  {
    title: "Reclaim",
    text: reclaim,
    lesson:
      "Each queue is guaranteed half of the cluster, and vision has borrowed the other half. " +
      "When speech submits a job, it takes its half back after the preemption delay.",
    job: "transcribe",
    edit: ["shorten the preemption delay to 30s", "delay: 15m", "delay: 30s"],
  },
  {
    title: "Topology",
    text: topology,
    lesson:
      "“train” needs two nodes, and two are free. But it requires one rack, and the free nodes " +
      "are in different racks.",
    job: "train",
    edit: ["prefer one rack instead of requiring it", "required: rack", "preferred: rack"],
  },
  {
    title: "Quotas",
    text: quotas,
    lesson:
      "Half of the cluster is idle, yet “segment” waits, because its queue has reached its " +
      "maximum. More nodes would change nothing.",
    job: "segment",
    edit: ["for comparison, double the nodes", "count: 4,", "count: 8,"],
    isCounterexample: true,
  },
];

/** Adds a preset's edit to the remedies, while its job waits and the text is unchanged. */
export function listOffers(preset: Preset, text: string, step: Inspection): readonly Offer[] {
  const [label, from, to] = preset.edit;
  if (step.job !== preset.job || !step.explanation || text !== preset.text) return step.offers;
  const own = { label, input: { text: text.replace(from, to) } };
  return preset.isCounterexample ? [...step.offers, own] : [own, ...step.offers];
}
