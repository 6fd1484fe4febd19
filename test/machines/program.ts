import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { onTestFinished } from "vitest";

/** A Node program in a process of its own, which is killed when the test ends. */
export class Program {
  /** Of all its runs. */
  output = "";
  private child: ChildProcess;
  private exit: Promise<unknown[]>;
  private isOver = false;

  /** @param options.restarts  it is started again whenever it exits, as by a service manager */
  constructor(
    private readonly words: readonly string[],
    private readonly options: { cwd?: string; env?: object; restarts?: boolean } = {},
  ) {
    this.start();
    onTestFinished(async () => {
      this.isOver = true;
      this.signal("SIGKILL");
      await this.exit;
    });
  }

  /** The exit code of its current run. */
  get exited(): Promise<unknown> {
    return this.exit.then(([code]) => code);
  }

  get pid(): number | undefined {
    return this.child.pid;
  }

  signal(signal: NodeJS.Signals): void {
    this.child.kill(signal);
  }

  private start(): void {
    if (this.isOver) return;
    const { cwd = join(import.meta.dirname, "programs"), env, restarts } = this.options;
    this.child = spawn(process.execPath, this.words, { cwd, env: { ...process.env, ...env } });
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream?.on("data", (text) => {
        this.output += text;
      });
    }
    this.exit = once(this.child, "close");
    if (restarts) void this.exit.then(() => setTimeout(() => this.start(), 300));
  }
}
