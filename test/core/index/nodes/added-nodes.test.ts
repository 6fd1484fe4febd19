import { expect, test } from "vitest";
import { emptyTable } from "../../../../src/core/base/table.js";
import type { NodeEntry } from "../../../../src/core/index/entries.js";
import { Flavors } from "../../../../src/core/index/flavors.js";
import { newNode } from "../../../../src/core/index/new-entries.js";
import { NodePool } from "../../../../src/core/index/nodes/node-pool.js";
import * as forecasts from "../../../../src/core/index/reservations/free-capacity-forecast.js";
import { TypeNames } from "../../../../src/core/model/resources/amounts.js";

test("after nodes come and go, a forecast reads only the new and the changed ones", () => {
  const names = new TypeNames();
  const pool = new NodePool<NodeEntry>(() => 0);
  const add = (id: string, gpu: number): NodeEntry => {
    const node = newNode(names, new Flavors(names, {}), {
      id,
      total: { gpu },
      attributes: {},
      foreign: emptyTable(),
      schedulable: true,
    });
    pool.insert(node);
    return node;
  };
  const horizon = { plannedAt: 0, timeoutMs: 1000, limitsOnly: false };
  add("b", 2);
  const [changed, removed] = [add("c", 4), add("d", 8)];
  const before = new forecasts.FreeCapacityForecast(pool.everywhere);
  before.update(pool, horizon);
  add("a", 1);
  pool.remove(removed);
  changed.allocated[0] = 1;
  pool.refresh(changed);
  const after = before.renumbered(pool.everywhere);
  after.update(pool, horizon);
  expect(after.rows.map(([, free]) => free)).toEqual([1, 2, 3]);
  expect(after.rows[1]).toBe(before.rows[0]);
});
