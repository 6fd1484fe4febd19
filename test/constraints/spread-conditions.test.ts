import { expect, test } from "vitest";
import { joinHosts, sharedDevices } from "../../src/constraints/index.js";

const ask = { resources: { gpu: 500 }, tags: {} };
const selector = { conditionsOf: () => ({ key: "any", ignoresMembers: true, refuse() {} }) };

test.each([
  ["sharedDevices", sharedDevices("gpu")],
  ["joinHosts", joinHosts(sharedDevices("gpu"), selector)],
])("a filter that extends that of %s does not inherit ignoresLabels", (_, host) => {
  const conditions = host.conditionsOf(ask, undefined, null);
  expect([conditions.ignoresLabels, { ...conditions }.ignoresLabels]).toEqual([true, undefined]);
});
