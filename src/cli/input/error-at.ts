/** A one-line error about a file. */
export interface FileError {
  readonly ok: false;
  readonly message: string;
}

interface Found {
  readonly line: number | null;
  readonly path: string;
  readonly message: string;
}

const nothing: Found = { line: null, path: "", message: "" };

/** An error with its file, line and key path. */
export function errorAt(file: string, { line, path, message }: Found = nothing): FileError {
  const parts = [file, line === null ? "" : `line ${line}`, path, message];
  return { ok: false, message: parts.filter((part) => part !== "").join(": ") };
}
