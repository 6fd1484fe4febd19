// A reference for scheduling policies. It advances tick by tick, and plans on a calendar with the
// busy cores of every future tick. It shares no code with ganger or with the manual's recipes.

/** A job. Times are in ticks, and no job runs past its limit. */
export interface Row {
  readonly user: string;
  readonly at: number;
  readonly cores: number;
  readonly run: number;
  readonly limit: number;
}

/** A scheduling discipline. */
export interface Rules {
  /** How many blocked jobs get a reservation. With 0, the first blocks all others. */
  readonly reservations: number;
  /** Lowest first. Absent: the order of submission. */
  readonly rank?: (row: Row, now: number) => number;
  /** Plans with the user's last two runs, and backfills the shortest jobs first. */
  readonly predicts?: boolean;
}

/** The wait of each row. The rows are in the order of submission. */
export function naiveWaits(rows: readonly Row[], cores: number, rules: Rules): number[] {
  const starts = new Map<Row, number>();
  const endOf = (row: Row) => (starts.get(row) ?? Infinity) + row.run;

  function estimate(row: Row): number {
    if (!rules.predicts) return row.limit;
    const past = rows.filter((other) => other.user === row.user && endOf(other) <= row.at);
    const [a, b] = past.sort((x, y) => endOf(x) - endOf(y)).slice(-2);
    return b === undefined ? row.limit : Math.min(row.limit, Math.floor((a.run + b.run) / 2));
  }

  function schedule(now: number): void {
    const busy: number[] = [];
    const book = (row: Row, from: number, ticks: number) => {
      for (let tick = from; tick < from + ticks; tick++) busy[tick] = (busy[tick] ?? 0) + row.cores;
    };
    const fits = (row: Row, from: number) =>
      busy.slice(from, from + estimate(row)).every((used) => used + row.cores <= cores);
    for (const [row, start] of starts) {
      const expected = start + estimate(row) > now ? estimate(row) : row.limit;
      if (endOf(row) > now) book(row, 0, start + expected - now);
    }
    const { rank = () => 0 } = rules;
    const queue = rows.filter((row) => row.at <= now && !starts.has(row));
    queue.sort((a, b) => rank(a, now) - rank(b, now));
    let blocked = 0;
    for (let row = queue.shift(); row !== undefined; row = queue.shift()) {
      let from = 0;
      while (!fits(row, from)) from += 1;
      if (from === 0) starts.set(row, now);
      else if (rules.reservations === 0) return;
      else if (++blocked > rules.reservations) continue;
      book(row, from, estimate(row));
      if (from > 0 && rules.predicts) queue.sort((a, b) => estimate(a) - estimate(b));
    }
  }

  for (let now = 0; starts.size < rows.length; now++)
    if (rows.some((row) => row.at === now || endOf(row) === now)) schedule(now);
  return rows.map((row) => endOf(row) - row.run - row.at);
}

/**
 * The end of each row if, in every tick, the rows of the lowest rank that fit run. A row that was
 * stopped first spends `cost` ticks on its cores.
 */
export function naivePreemptiveEnds(
  rows: readonly Row[],
  cores: number,
  rank: (row: Row, worked: number) => number,
  cost: number,
): number[] {
  const jobs = rows.map((row) => ({ row, worked: 0, owed: 0, runs: false, end: Infinity }));
  for (let now = 0; jobs.some(({ end }) => end === Infinity); now++) {
    const present = jobs.filter(({ row, end }) => row.at <= now && end === Infinity);
    let free = cores;
    for (const job of present.sort((a, b) => rank(a.row, a.worked) - rank(b.row, b.worked))) {
      const fits = job.row.cores <= free;
      if (job.runs && !fits) job.owed = cost;
      job.runs = fits;
      if (!fits) continue;
      free -= job.row.cores;
      if (job.owed > 0) job.owed -= 1;
      else if (++job.worked === job.row.run) job.end = now + 1;
    }
  }
  return jobs.map(({ end }) => end);
}
