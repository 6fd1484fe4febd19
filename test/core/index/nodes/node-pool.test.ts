import { expect, test } from "vitest";
import { NodePool, type PooledNode } from "../../../../src/core/index/nodes/node-pool.js";

function aNode(id: string, gpus: number): PooledNode {
  return {
    id,
    attributes: {},
    total: [gpus],
    allocated: [0],
    occupied: [],
    schedulable: true,
    claims: new Set(),
    ordinal: 0,
    version: 0,
    isUnsorted: false,
  };
}

test("the free amounts by ordinal follow allocations, and added and removed nodes", () => {
  const pool = new NodePool<PooledNode>(() => 0);
  const [a, b, c] = [aNode("a", 2), aNode("b", 8), aNode("c", 4)];
  const free = () => [...pool.freeAmounts(0)];
  pool.insert(b);
  pool.insert(c);
  expect(free()).toEqual([8, 4]);

  c.allocated[0] = 3;
  pool.refresh(c);
  expect(free()).toEqual([8, 1]);

  pool.insert(a);
  expect(free()).toEqual([2, 8, 1]);

  pool.remove(b);
  expect(free()).toEqual([2, 1]);
  expect([...pool.freeAmounts(1)]).toEqual([0, 0]);
});
