import * as fc from "fast-check";
import { jobRequests, machineRequest } from "../../pool/requests.js";
import { aConfig } from "../a-config.js";
import type { Story } from "./stories.js";

const config = aConfig("root.a guaranteed slots=8", "root.b guaranteed slots=8");

const nodes = [0, 1, 2, 3].map((i) =>
  machineRequest({ name: `n${i + 1}`, capacity: { slots: 4 }, labels: { rack: `r${i % 2}` } }),
);

const job = fc.record(
  {
    queue: fc.constantFrom("root.a", "root.b"),
    members: fc.integer({ min: 1, max: 4 }),
    each: fc.record({ slots: fc.integer({ min: 1, max: 4 }) }),
    restart: fc.constantFrom("all", "member"),
    topology: fc.constantFrom({ required: "rack" }, { preferred: "rack" }),
  },
  { requiredKeys: ["queue", "members", "each"] },
);

/**
 * Scenarios for the `batch` profile: two queues submit declared gangs, some with a topology, borrow
 * each other's guarantee and reclaim it by preemption.
 */
export const batchStories: fc.Arbitrary<Story> = fc
  .array(job, { maxLength: 12, size: "max" })
  .map((jobs) => {
    const calls = jobs.map((options, i) => ({
      at: i * 60_000,
      requests: jobRequests({ id: `app-${i + 1}`, ...options }),
    }));
    return { config, calls: [{ at: 0, requests: nodes }, ...calls] };
  });
