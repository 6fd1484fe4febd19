import { expect, test } from "vitest";
import { createState } from "../../src/index.js";
import { decodeConfig } from "../../src/protocol/config/index.js";

function create(queue) {
  const warnings = [];
  const root = { name: "root", queues: [{ name: "a", ...queue }] };
  const config = { partitions: [{ name: "default", root }] };
  const state = createState({ config, warn: (text) => warnings.push(text) });
  return { warnings, max: state.partitions[0].queues.get("root.a").settings.max };
}

test.each([{ max: { gpu: 0 } }, { parent: true, template: { max: { gpu: 0 } } }])(
  "%j is unlimited, with the warning of a queue file",
  (queue) => {
    const root = { name: "root", queues: [{ name: "a", resources: { max: { gpu: 0 } } }] };
    const { warnings } = decodeConfig(
      JSON.stringify({ partitions: [{ name: "default", queues: [root] }] }),
    );
    const { message } = warnings.find(({ code }) => code === "WARN_RESOURCES_DROPPED");
    expect(create(queue)).toEqual({ max: null, warnings: [expect.stringContaining(message)] });
  },
);

test.each([{}, { gpu: 0, vcore: 1000 }])("a max of %j gives no warning", (max) => {
  expect(create({ max }).warnings).toEqual([]);
});
