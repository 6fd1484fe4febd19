/** The selected job, shared by the timeline and the job table. */
export class Selection {
  /** The job's index, if one is selected. */
  job: number | undefined;
  private readonly listeners: ((where: "chart" | "table") => void)[] = [];

  /** Subscribes to selections. The listener is told where to show the job. */
  onChange(listener: (where: "chart" | "table") => void): void {
    this.listeners.push(listener);
  }

  pick(job: number | undefined, where: "chart" | "table"): void {
    this.job = job;
    for (const listener of this.listeners) listener(where);
  }
}
