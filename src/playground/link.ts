import type { Millis } from "../core/base/time.js";
import { type Preset, presets } from "./presets.js";

/** What the fragment of a link holds. */
export interface Link {
  /** The preset from which the text derives. */
  readonly preset: Preset | undefined;
  readonly text: string;
  readonly job?: string | undefined;
  readonly at?: Millis | undefined;
  /** Why the link is not simulated. */
  readonly error?: string;
}

/** Chromium refuses addresses above 2 MiB, and encoding can triple a text. */
const maxLength = 500_000;

/** Tells a scenario from a log, also if it has errors. */
export function isScenario(text: string): boolean {
  return /(^|[{,]) {0,8}"?applications"?:/m.test(text) && !/^ {0,8}"?apiVersion"?:/m.test(text);
}

/** Reads a fragment. An empty one stands for the first preset. */
export function decodeLink(fragment: string): Link {
  const fields = new URLSearchParams(fragment.slice(1));
  const name = fields.get("preset")?.trim().toLowerCase();
  const preset =
    fields.size === 0 ? presets[0] : presets.find(({ title }) => title.toLowerCase() === name);
  const at = fields.get("at") ?? "";
  const scenario = fields.get("scenario");
  // The start of a text may still be a valid scenario.
  if ((scenario ?? "").length < Number(fields.get("length"))) {
    const error = "This link is truncated. Ask for the whole link, or complete the YAML.";
    return { preset: undefined, text: scenario ?? "", error };
  }
  if (scenario === null && preset === undefined) {
    const error = `${fragment} names no preset or scenario. Choose a preset, or open a file.`;
    return { preset, text: "", error };
  }
  return {
    preset,
    text: scenario ?? preset?.text ?? "",
    job: fields.get("job") ?? preset?.job,
    at: /^\d+$/.test(at) ? Number(at) : undefined,
  };
}

/** Writes a fragment; undefined if the text is too long, or may be a pasted log. */
export function encodeLink({ preset, text, job, at }: Link): string | undefined {
  if (text.length > maxLength || !isScenario(text)) return undefined;
  const fields = new URLSearchParams();
  if (text !== preset?.text) fields.set("length", String(text.length));
  if (preset !== undefined) fields.set("preset", preset.title.toLowerCase());
  if (text !== preset?.text) fields.set("scenario", text);
  if (job !== undefined) fields.set("job", job);
  if (at !== undefined) fields.set("at", String(at));
  return `#${fields}`;
}
