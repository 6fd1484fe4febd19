import type { JobSpec } from "./job-spec.js";

/** A word of a command that is a plain path, and so is no option, URL, assignment or shell code. */
const plainPath = /^(?!-)(?:[^\s=:]*\/)?([^\s=:/]+)$/;
const scriptName = /\.(py|ipynb|sh|bash|[cm]?[jt]s|r|jl|rb|pl|lua)$/i;

/**
 * Returns the name of a job on the status page and in a report. A job without a name gets the base
 * names of its program and its script, such as `python eval.py`. The other arguments may be secret.
 */
export function publicNameOf({ name, data }: JobSpec): string | undefined {
  if (name !== undefined || !data?.startsWith("[")) return name;
  const words: unknown[] = JSON.parse(data);
  const [program, script = ""] = words
    .slice(0, 2)
    .map((word) => (typeof word === "string" ? plainPath.exec(word)?.[1] : undefined));
  return program && scriptName.test(script) ? `${program} ${script}` : program;
}
