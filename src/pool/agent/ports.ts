import { createServer } from "node:net";
import { decodeMemberKey } from "../job/member.js";

/** The range of ports for jobs, which lies below those that Linux gives to outgoing connections. */
const [firstPort, portCount] = [20_000, 10_000];

/** A port that follows from a member's key, so that all members of a job agree on it unasked. */
export function preferredPort(key: string): number {
  return firstPort + ((decodeMemberKey(key).number || 0) % portCount);
}

/** The `MASTER_PORT` of each job whose rank 0 is on this machine. */
export class Ports {
  private readonly jobs = new Map<number, { port: Promise<number>; keys: Set<string> }>();
  private readonly taken = new Set<number>();

  /**
   * A port that no other job has and no program listens on. It is kept until each key is released.
   */
  reserve(key: string): Promise<number> {
    const { number } = decodeMemberKey(key);
    const job = this.jobs.getOrInsertComputed(number, () => ({
      port: this.take(preferredPort(key)),
      keys: new Set(),
    }));
    job.keys.add(key);
    return job.port;
  }

  release(key: string): void {
    const { number } = decodeMemberKey(key);
    const job = this.jobs.get(number);
    if (!job?.keys.delete(key) || job.keys.size > 0) return;
    this.jobs.delete(number);
    void job.port.then((port) => this.taken.delete(port));
  }

  private async take(preferred: number): Promise<number> {
    for (let step = 0; step < portCount; step++) {
      const port = firstPort + ((preferred - firstPort + step) % portCount);
      if (this.taken.has(port)) continue;
      this.taken.add(port);
      if (!(await isInUse(port))) return port;
      this.taken.delete(port);
    }
    return preferred;
  }
}

function isInUse(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.on("error", ({ code }: NodeJS.ErrnoException) => resolve(code === "EADDRINUSE"));
    server.listen({ port, host: "127.0.0.1", exclusive: true }, () =>
      server.close(() => resolve(false)),
    );
  });
}
