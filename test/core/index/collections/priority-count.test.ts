import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  noPriority,
  PriorityCount,
} from "../../../../src/core/index/collections/priority-count.js";
import { checkProperty, sampled } from "../../../support/tiers.js";

test("the highest priority is that of the ones added and not removed since", sampled, async () => {
  const step = fc.tuple(fc.constantFrom(noPriority, -1, 0, 3, 7), fc.boolean());
  await checkProperty(
    fc.property(fc.array(step, { size: "medium" }), (steps) => {
      const count = new PriorityCount();
      const present: number[] = [];
      for (const [priority, removes] of steps) {
        if (removes && present.includes(priority)) {
          present.splice(present.indexOf(priority), 1);
          count.remove(priority);
        } else {
          present.push(priority);
          count.add(priority);
        }
        expect(count.highest).toBe(Math.max(noPriority, ...present));
      }
    }),
  );
});
