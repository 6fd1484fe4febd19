import { soak } from "../support/soak.js";
import { longLife } from "./long-life.js";

/**
 * `npm run soak [REQUESTS] [PROFILE]`: one long run, by default 5,000,000 requests under `batch`;
 * fails if its end costs more or less than its beginning.
 * `npm run soak -- random [COMMANDS] [SEED]`: 200,000 random commands on small clusters, and what
 * memory is in use.
 */
export async function main([first = "5000000", ...more]: readonly string[]): Promise<void> {
  if (first === "random") return playRandom(more);
  if (!longLife(Number(first), more[0] ?? "batch")) process.exitCode = 1;
}

async function playRandom([
  commands = "200000",
  seed = "2021",
  perCluster = "200",
]: string[]): Promise<void> {
  await soak({
    commands: Number(commands),
    perCluster: Number(perCluster),
    seed: Number(seed),
    report: (tally) => {
      globalThis.gc?.();
      const megabytes = Math.round(process.memoryUsage().heapUsed / 2 ** 20);
      const counts = [...tally].map(([name, count]) => `${name} ${count}`).join(", ");
      console.log(`${megabytes} MiB in use; ${counts}`);
    },
  });
}
