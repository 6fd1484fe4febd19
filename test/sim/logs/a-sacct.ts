/** A job of a Slurm log. Times are in seconds from 1 March 2026. */
export interface SacctJob {
  readonly submit?: number;
  readonly wait?: number;
  readonly run: number;
  readonly partition?: string;
  readonly user?: string;
  readonly tres?: string;
}

/** The output of sacct for jobs with the ids 100, 101 and so on. By default each takes 8 cores. */
export function aSacct(jobs: readonly SacctJob[]): string {
  const date = (seconds: number) =>
    new Date(Date.UTC(2026, 2, 1, 0, 0, seconds)).toJSON().slice(0, 19);
  const rows = jobs.map((job, i) => {
    const {
      submit = 0,
      wait = 0,
      run,
      partition = "cpu",
      user = "ann",
      tres = "cpu=8,node=1",
    } = job;
    const times = [submit, submit + wait, submit + wait + run].map(date);
    return `${[100 + i, user, partition, ...times, tres].join("|")}\n`;
  });
  return `JobID|User|Partition|Submit|Start|End|AllocTRES\n${rows.join("")}`;
}

/** Twelve jobs of two hours that ran one at a time. */
export const oneAtATime = aSacct(
  Array.from({ length: 12 }, (_, i) => ({ wait: 7200 * i, run: 7200 })),
);

/** Sixteen CPU jobs that fill the partition `cpu` of `mixedNodes` four times, and one GPU job. */
export const cpuBacklog = aSacct([
  ...Array.from({ length: 16 }, (_, i) => ({ wait: 3600 * Math.floor(i / 4), run: 3600 })),
  { submit: 7200, run: 60, partition: "gpu", tres: "cpu=1,gres/gpu=1,node=1" },
]);

/** A cluster with a CPU partition and a GPU partition. */
export const mixedNodes = "4xvcore=8,partition=cpu+2xvcore=16,gpu=4,partition=gpu";
