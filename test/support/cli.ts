import { main } from "../cli/preloaded.js";

/** What the program wrote, and its exit code. */
export interface Outcome {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs the program without a process and without a clock that moves. */
export function ganger(...args: readonly string[]): Outcome {
  const written = { stdout: "", stderr: "" };
  const code = main(args, {
    stdout: { write: (text) => (written.stdout += text) },
    stderr: { write: (text) => (written.stderr += text) },
    now: () => 0,
  });
  if (typeof code !== "number") throw new Error("a command that goes on");
  return { code, ...written };
}

/** The same for a command that takes its time. */
export async function gangerLater(...args: readonly string[]): Promise<Outcome> {
  const written = { stdout: "", stderr: "" };
  const code = await main(args, {
    stdout: { write: (text) => (written.stdout += text) },
    stderr: { write: (text) => (written.stderr += text) },
    now: () => 0,
  });
  return { code, ...written };
}
