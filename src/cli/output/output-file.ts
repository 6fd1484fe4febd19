import { existsSync } from "node:fs";
import { isSameFile, isSystemError, readStart, reasonOf } from "../input/files.js";
import { CommandError } from "../io.js";
import { type OutputKind, outputFormats } from "./output-kinds.js";
import { isStream, openSink, type Sink } from "./output-sink.js";

/**
 * The input files of a command, each with a description for messages. `where` is undefined if the
 * command has no such file.
 */
export type Sources = readonly (readonly [what: string, where: string | URL | undefined])[];

/** An output that the command line asks for. */
export interface OutputTarget {
  /** The option that names it, without dashes. */
  readonly option: string;
  readonly path: string;
  readonly kind: OutputKind;
  /** Whether any existing file may be replaced. */
  readonly force: boolean;
}

const bufferLength = 1 << 20;

/** A buffered output. An existing file is unchanged until `close`. Throws `CommandError`s. */
export class OutputFile {
  private buffered: string[] = [];
  private length = 0;

  constructor(
    readonly path: string,
    private readonly sink: Sink,
  ) {}

  write(text: string): void {
    this.buffered.push(text);
    this.length += text.length;
    if (this.length >= bufferLength) this.flush();
  }

  /** Completes the output and puts it in place. */
  close(): void {
    this.flush();
    this.attempt(() => this.sink.commit());
  }

  /** Removes what an incomplete output has written. Does nothing after `close`. */
  discard(): void {
    this.sink.discard();
  }

  private flush(): void {
    this.attempt(() => this.sink.write(this.buffered.join("")));
    this.buffered = [];
    this.length = 0;
  }

  private attempt(access: () => void): void {
    try {
      writing(this.path, access);
    } catch (error) {
      this.discard();
      throw error;
    }
  }
}

/**
 * Opens an output. Call it before the work, so that a bad path fails early. Unless forced, it
 * refuses to replace an input, or a non-empty file that is not an earlier output of the same kind.
 */
export function openOutput(target: OutputTarget, sources: Sources): OutputFile {
  const { option, path, force } = target;
  return writing(path, () => {
    const loss = force ? undefined : describeLoss(target, sources);
    if (loss !== undefined) throw new CommandError(`--${option} ${path} would overwrite ${loss}`);
    return new OutputFile(path, openSink(path));
  });
}

function describeLoss({ path, kind }: OutputTarget, sources: Sources): string | undefined {
  const source = sources.find(([, where]) => where !== undefined && isSameFile(path, where));
  if (source !== undefined) return source[0];
  const { name, start, hint } = outputFormats[kind];
  if (isStream(path) || !existsSync(path)) return undefined;
  const existing = readStart(path, 4096).toString("latin1");
  if (existing === "" || start.test(existing)) return undefined;
  const advice = [hint, "to replace the file, add --force"].filter(Boolean).join("; ");
  return `a file that is not a ganger ${name} (${advice})`;
}

/** Runs a file operation on an output and converts system errors to `CommandError`s. */
export function writing<Result>(path: string, access: () => Result): Result {
  try {
    return access();
  } catch (error) {
    if (!isSystemError(error)) throw error;
    const isMissing = error instanceof Error && "code" in error && error.code === "ENOENT";
    const reason = isMissing ? "there is no such folder" : reasonOf(error);
    throw new CommandError(`cannot write ${path}: ${reason}`);
  }
}
