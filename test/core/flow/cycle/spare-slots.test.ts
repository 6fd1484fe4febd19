import { describe, expect, test } from "vitest";
import { SpareSlots } from "../../../../src/core/flow/cycle/shortcuts/spare-slots.js";
import { openView } from "../../../../src/core/ledger/open-view.js";
import { Cluster, hour } from "../../../batch/support/cluster.js";

/** Each node has a capacity and a usage that lasts an hour. A gang of 8 GPUs per member waits. */
function besideHolder(nodes: { size: number; used: number }[], members: number) {
  const cluster = new Cluster(nodes);
  nodes.forEach(({ used }, i) => {
    if (used > 0) cluster.gang(`running${i}`, "a", [[1, used]], { limit: hour, on: [i + 1] });
  });
  cluster.gang("holder", "a", [[members, 8]]);
  const view = openView(cluster.state, {}, false);
  const { partitions, names } = view;
  const [holder] = partitions[0].root.reservations;
  const slots = new SpareSlots(view, partitions[0]);
  const spareFor = (count: number, gpu: number) =>
    slots.findShortage({ size: names.sizeOf({ gpu }), count })?.spare ?? "enough";
  return { row: holder.row, spareFor };
}

const large = { size: 12, used: 0 };
const full = { size: 8, used: 8 };
const half = { size: 8, used: 4 };

describe("the slots beside a reservation", () => {
  test("are what the holder leaves of its nodes", () => {
    const { spareFor } = besideHolder([large, full], 2);
    expect([spareFor(2, 2), spareFor(3, 2)]).toEqual(["enough", 2]);
  });

  test("for one size say nothing about a smaller size", () => {
    const { spareFor } = besideHolder([large, full], 2);
    expect([spareFor(1, 8), spareFor(1, 4)]).toEqual([0, "enough"]);
  });

  test("include a reserved node that the holder can replace", () => {
    const { row, spareFor } = besideHolder([half, half], 1);
    expect(row.spare).toBe(1);
    expect([spareFor(2, 4), spareFor(3, 4)]).toEqual(["enough", 2]);
  });
});
