import { advance, createState, hash } from "../../src/index.js";
import { decodeConfig } from "../../src/protocol/config/index.js";
import { decodeInput, snapshot } from "../../src/protocol/index.js";

const queues = `
partitions:
  - name: default
    queues:
      - name: root
        submitacl: "*"
        queues:
          - name: lab
            resources: { max: { vcore: 6 } }
`;

const member = { applicationID: "train", taskGroupName: "worker", resourceAsk: { vcore: 2000 } };

/** What is asked for, by time: two placeholders, a takeover, a third member, then the time-out. */
const story: Readonly<Record<number, readonly object[]>> = {
  0: [
    { kind: "node", nodeID: "n1", action: "CREATE", schedulableResource: { vcore: 5000 } },
    { kind: "node", nodeID: "n2", action: "CREATE", schedulableResource: { vcore: 3000 } },
    {
      kind: "addApplication",
      applicationID: "train",
      queueName: "root.lab",
      ugi: { user: "ada" },
      placeholderAsk: { vcore: 4000 },
    },
  ],
  1: ["ph-1", "ph-2"].map((allocationKey) => {
    return { kind: "ask", allocationKey, placeholder: true, ...member };
  }),
  2: [{ kind: "ask", allocationKey: "real-1", ...member }],
  3: [
    {
      kind: "releaseAllocation",
      applicationID: "train",
      allocationKey: "ph-1",
      terminationType: "PLACEHOLDER_REPLACED",
    },
  ],
  4: [{ kind: "ask", allocationKey: "real-3", applicationID: "train", resourceAsk: { vcore: 1 } }],
  1000000: [],
};

/** Plays a small gang: each message as it was said, then the last state, whole and as its hash. */
export function playGang(): string {
  const decoded = decodeConfig(queues);
  if (!decoded.ok) throw new Error(JSON.stringify(decoded.issues));
  let state = createState({ profile: "classic", config: decoded.config });
  const lines: string[] = [];
  for (const [at, requests] of Object.entries(story)) {
    const heard = decodeInput({ requests });
    if (!heard.ok) throw new Error(JSON.stringify(heard.issues));
    const next = advance(state, heard.input, Number(at));
    state = next.state;
    lines.push(...next.response.effects.map((effect) => `${at} ${JSON.stringify(effect)}`));
  }
  return [...lines, hash(state), [...snapshot(state)].join("")].join("\n");
}
