import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";

/** Where the bytes of an output go. */
export interface Sink {
  write(text: string): void;
  /** Makes the output final. */
  commit(): void;
  /** Releases the descriptor and any temporary file. May be called repeatedly. */
  discard(): void;
}

const inheritedDescriptor = /^\/(dev\/(stdout|stderr|fd\/\d+)|proc\/self\/fd\/\d+)$/;

/** True for a pipe, a device or an inherited descriptor, none of which can be renamed over. */
export function isStream(path: string): boolean {
  if (inheritedDescriptor.test(path)) return true;
  return fs.statSync(path, { throwIfNoEntry: false })?.isFile() === false;
}

/** Opens a stream directly, and a regular file through a temporary one. Throws system errors. */
export function openSink(path: string): Sink {
  return isStream(path) ? new StreamSink(path) : new AtomicSink(followLinks(path));
}

class StreamSink implements Sink {
  private readonly descriptor: number;
  private mustClose: boolean;

  constructor(path: string) {
    // A redirected stdout must share its file offset with what the command prints.
    const isRedirected = path === "/dev/stdout" && fs.fstatSync(1).isFile();
    this.descriptor = isRedirected ? 1 : fs.openSync(path, "a");
    this.mustClose = !isRedirected;
  }

  write(text: string): void {
    fs.writeFileSync(this.descriptor, text);
  }

  commit(): void {
    this.discard();
  }

  discard(): void {
    if (this.mustClose) fs.closeSync(this.descriptor);
    this.mustClose = false;
  }
}

/**
 * Writes a temporary file, and renames it at the commit. Ctrl-C before any write leaves no file.
 */
class AtomicSink implements Sink {
  private readonly existing: fs.Stats | undefined;
  private temporary: string;
  private descriptor: number | undefined;

  constructor(private readonly path: string) {
    this.existing = fs.statSync(path, { throwIfNoEntry: false });
    fs.accessSync(this.existing === undefined ? dirname(path) : path, fs.constants.W_OK);
    this.temporary = join(dirname(path), `ganger-${randomBytes(6).toString("hex")}.part`);
  }

  write(text: string): void {
    fs.writeFileSync(this.open(), text);
  }

  commit(): void {
    const descriptor = this.open();
    if (this.existing !== undefined) copyPermissions(this.existing, descriptor);
    fs.fsyncSync(descriptor);
    this.close();
    try {
      fs.renameSync(this.temporary, this.path);
    } catch (error) {
      if (!isDenied(error)) throw error;
      // A bind-mounted file, or one in a read-only folder, can only be rewritten in place.
      fs.writeFileSync(this.path, fs.readFileSync(this.temporary));
      this.discard();
    }
  }

  discard(): void {
    this.close();
    fs.rmSync(this.temporary, { force: true });
  }

  private open(): number {
    try {
      this.descriptor ??= fs.openSync(this.temporary, "wx", this.existing?.mode);
    } catch (error) {
      if (!isDenied(error)) throw error;
      this.temporary = join(tmpdir(), basename(this.temporary));
      this.descriptor = fs.openSync(this.temporary, "wx", 0o600);
    }
    return this.descriptor;
  }

  private close(): void {
    if (this.descriptor !== undefined) fs.closeSync(this.descriptor);
    this.descriptor = undefined;
  }
}

/** Copies the mode and the owner, and ignores a refusal: only root may give a file away. */
function copyPermissions({ mode, uid, gid }: fs.Stats, descriptor: number): void {
  try {
    fs.fchmodSync(descriptor, mode);
    fs.fchownSync(descriptor, uid, gid);
  } catch (error) {
    if (!isDenied(error)) throw error;
  }
}

function isDenied(error: unknown): boolean {
  const code = error instanceof Error && "code" in error ? String(error.code) : "";
  return ["EACCES", "EPERM", "EROFS", "EBUSY", "EXDEV", "ENOTSUP", "EINVAL"].includes(code);
}

/** The file that a chain of symbolic links leads to, even if it does not exist yet. */
function followLinks(path: string): string {
  if (fs.existsSync(path)) return fs.realpathSync.native(path);
  if (!fs.lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()) return path;
  return followLinks(resolve(fs.realpathSync.native(dirname(path)), fs.readlinkSync(path)));
}
