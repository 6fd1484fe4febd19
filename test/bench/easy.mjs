// EASY backfilling on interchangeable processors, as an independent baseline for quality.mjs.
// It knows no nodes, queues, quotas or dependencies, and kills no job at its limit.

/**
 * @param jobs  `{ submitAt, size, runMs, limitMs }`, in submission order
 * @returns `{ submittedAt, startedAt, endedAt }` for each job that fits the capacity
 */
export function easyBackfilling(jobs, capacity) {
  const arrivals = jobs.filter(({ size }) => size <= capacity).reverse();
  const started = [];
  let [waiting, running] = [[], []];
  while (arrivals.length + waiting.length > 0) {
    const nextArrival = arrivals.at(-1)?.submitAt ?? Infinity;
    const now = running.reduce((at, { endedAt }) => Math.min(at, endedAt), nextArrival);
    running = running.filter(({ endedAt }) => endedAt > now);
    while (arrivals.at(-1)?.submitAt === now) waiting.push(arrivals.pop());
    let free = running.reduce((rest, { size }) => rest - size, capacity);
    let reservation;
    waiting = waiting.filter(({ submitAt, size, runMs, limitMs }) => {
      if (size > free) {
        reservation ??= reserve(size - free, running, now);
        return true;
      }
      if (reservation !== undefined && now + limitMs > reservation.at) {
        if (size > reservation.spare) return true;
        reservation.spare -= size;
      }
      const run = { size, limitMs, submittedAt: submitAt, startedAt: now, endedAt: now + runMs };
      free -= size;
      running.push(run);
      started.push(run);
      return false;
    });
  }
  return started;
}

/** When `shortfall` more processors are expected to be free, and how many are spare then. */
function reserve(shortfall, running, now) {
  const ends = running.map(({ size, startedAt, limitMs }) => {
    // A job past its limit is expected to overrun by as much again, and by a minute at least.
    const overrunMs = now - startedAt - limitMs;
    return { size, at: overrunMs < 0 ? startedAt + limitMs : now + Math.max(60_000, overrunMs) };
  });
  const reservation = { at: now, spare: -shortfall };
  for (const { size, at } of ends.sort((a, b) => a.at - b.at)) {
    if (reservation.spare >= 0 && at > reservation.at) break;
    reservation.at = at;
    reservation.spare += size;
  }
  return reservation;
}
