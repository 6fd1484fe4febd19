import { expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import type { Request } from "../../src/core/contract/input.js";
import { createState } from "../../src/core/create-state.js";
import { fallbackOf, propertyNames } from "../../src/core/model/queue/properties.js";
import { decodeConfig } from "../../src/protocol/config/index.js";
import { configInForce } from "../../src/query/config-in-force.js";
import { hash } from "../../src/query/hash.js";
import { aConfig, aNode, anApplication } from "../../src/testing/index.js";

const file = `
partitions:
  - name: default
    nodesortpolicy: { type: binpacking, resourceweights: { vcore: 2.5, memory: 1 } }
    preemption: { enabled: false, quotapreemptionenabled: true }
    placementrules:
      - name: tag
        value: namespace
        create: true
        filter: { type: deny, users: [eve], groups: [out] }
        parent: { name: fixed, value: root.tenants }
      - name: provided
    queues:
      - name: root
        submitacl: "* ops"
        adminacl: "ann,bob ops"
        queues:
          - name: tenants
            parent: true
            adminacl: "ann *"
            childtemplate:
              maxapplications: 3
              properties: { application.sort.policy: fair }
              resources: { guaranteed: { vcore: 1 }, max: { vcore: 4 } }
          - name: lab
            submitacl: " dev"
            maxapplications: 7
            resources: { guaranteed: { vcore: 1 }, max: { vcore: 8, memory: 4G, gpu: 0 } }
            limits:
              - { limit: one, users: [ann], maxapplications: 2, maxresources: { vcore: 2 } }
              - { limit: all, users: ["*"], groups: [dev], maxresources: { memory: 2G } }
            properties:
              application.sort.policy: stateaware
              application.sort.priority: disabled
              application.unschedasks.backoff: "3"
              application.unschedasks.backoff.delay: 1m1ms
              preemption.policy: fence
              preemption.delay: 1500us
              priority.policy: fence
              priority.offset: "-4"
              quota.preemption.delay: 90s
`;

test("Q-105 every setting of a queues.yaml can be read back from the state", () => {
  const decoded = decodeConfig(file);
  if (!decoded.ok) throw new Error(JSON.stringify(decoded.issues));
  const state = createState({ config: decoded.config });
  const config = configInForce(state);
  expect(hash(createState({ config }))).toBe(hash(state));
  expect(config.partitions[0]?.root.queues.map(({ name }) => name)).toEqual(["lab", "tenants"]);
});

test.each(propertyNames)("Q-105 the property %s can be read back from the state", (name) => {
  const stateWith = (properties: Record<string, string>) => {
    const root = { name: "root", queues: [{ name: "a", properties }] };
    const decoded = decodeConfig(
      JSON.stringify({ partitions: [{ name: "default", queues: [root] }] }),
    );
    if (!decoded.ok) throw new Error(JSON.stringify(decoded.issues));
    return createState({ config: decoded.config, profile: "batch" });
  };
  const states = "enabled disabled fair due fence newer guaranteed always 3 7m 5% ml/main"
    .split(" ")
    .filter((value) => fallbackOf(name, value) === undefined)
    .map((value) => stateWith({ [name]: value }))
    .filter((state) => hash(state) !== hash(stateWith({})));
  expect(states.length, "values above that have an effect").toBeGreaterThan(0);
  for (const state of states)
    expect(hash(createState({ config: configInForce(state), profile: "batch" }))).toBe(hash(state));
});

test("Q-106 a draining queue is omitted and keeps draining", () => {
  const requests = [aNode("n", "m=1"), anApplication("x", { queueName: "root.b" })];
  const start = createState({ config: aConfig("root.a", "root.b") });
  const reload: Request = { kind: "configure", config: aConfig("root.a") };
  const { state } = advance(start, { requests: [...requests, reload] }, 0);
  const config = configInForce(state);
  expect(config.partitions[0]?.root.queues.map(({ name }) => name)).toEqual(["a"]);
  const again = advance(state, { requests: [{ kind: "configure", config }] }, 0);
  expect(hash(again.state)).toBe(hash(state));
});
