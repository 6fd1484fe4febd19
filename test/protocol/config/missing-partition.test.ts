import { expect, test } from "vitest";
import { advance } from "../../../src/core/advance.js";
import { createState } from "../../../src/core/create-state.js";
import { configureRequest, defaultConfig } from "../../../src/protocol/config/index.js";
import { decodeInput } from "../../../src/protocol/decode-input.js";

const state = createState({ config: defaultConfig() });

test.each(["", "\uFEFF\r\n", "# being saved\n", "partitions:", "partitions: []", {}])(
  "Q-31 a reload with %j is rejected",
  (source) => {
    const next = advance(state, { requests: [configureRequest(source)] }, 0);
    expect(next.response.rejectedConfigs).toMatchObject([{ code: "CFG_NO_QUEUES" }]);
    expect(next.state.partitions).toEqual(state.partitions);
  },
);

test("a stored or hand-built request without partitions still removes them", () => {
  const { input } = decodeInput({ requests: [{ kind: "configure", config: { partitions: [] } }] });
  expect(advance(state, input, 0).state.partitions).toEqual([]);
});
