import { expect, test } from "vitest";
import { FreeCapacityForecast } from "../../../../src/core/index/reservations/free-capacity-forecast.js";

const minute = 60_000;
const day = 1440 * minute;

test("a forecast that is reused for another horizon equals a new one, also beside a window", () => {
  // The job has outrun its prediction, and a window will evict it after ten hours.
  const member = {
    status: "allocated",
    released: null,
    releasedAt: null,
    placedAt: 0,
    order: 0,
    evictsAt: 600 * minute,
    shape: {},
    size: { types: [0], amounts: [8] },
    app: {
      submission: { id: "a", predictedRunTimeMs: 30 * minute },
      partition: { profile: { timing: { gangClaimTimeoutMs: day } } },
    },
  };
  const node = { ordinal: 0, schedulable: true, total: [8], allocated: [8], occupied: [0] };
  const everywhere = { nodes: [{ ...node, members: new Set([member]) }] };
  const pool = { version: 1, versions: [1], blockVersions: [1] };
  const [early, late] = [20, 40].map((stretched) => ({
    plannedAt: 50 * minute,
    timeoutMs: day,
    limitsOnly: false,
    safetyFactor: 4,
    stretchedAt: stretched * minute,
    ignoresUntil: 10 * minute,
  }));
  const rowsOf = (forecast, horizon) => {
    forecast.update(pool, horizon);
    return structuredClone(forecast.rows);
  };
  const first = new FreeCapacityForecast(everywhere, early);
  const fresh = rowsOf(new FreeCapacityForecast(everywhere, late), late);
  expect(rowsOf(first, early)).not.toEqual(fresh);
  expect(rowsOf(first.reusedFor(everywhere, late), late)).toEqual(fresh);
});
