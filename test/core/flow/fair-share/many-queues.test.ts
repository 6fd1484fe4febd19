import { describe, expect, test } from "vitest";
import { entitlement, hash } from "../../../../src/index.js";
import { aConfig } from "../../../../src/testing/a-config.js";
import { throughText } from "../../../support/through-text.js";
import { slow } from "../../../support/tiers.js";
import { hour, minute, SharedCluster } from "./shared-cluster.js";

const configWith = (root: string, idle = 40) =>
  aConfig(
    root,
    "root.a fairshare.weight=2",
    "root.b",
    ...Array.from({ length: idle }, (_, i) => `root.idle${i}`),
  );
const withHalfLife = "root fairshare.halflife=1d";
const jobs = (runMs: number) => ["a", "b"].map((queue) => ({ queue, size: "gpu=8", runMs }));

describe.each(["root", withHalfLife])("B-35 many children of %s", (root) => {
  test("take turns by weight", () => {
    const cluster = new SharedCluster(configWith(root), 1, "gpu=8").submit(40, ...jobs(hour + 7));
    const turns = cluster.run(30 * hour).starts.filter((queue) => queue === "a").length;
    expect(Math.abs(turns - 20)).toBeLessThanOrEqual(1);
  });

  test(
    "depend neither on the frequency of calls nor on the index, while queues are added",
    slow,
    () => {
      const hashes = ["plain", "polled", "restored"].map((mode) => {
        const cluster = new SharedCluster(configWith(root, 30), 1, "gpu=8").submit(
          20,
          ...jobs(25_000),
        );
        for (let i = 0; i < 60; i++) {
          cluster.run(11_000);
          if (mode === "restored") cluster.state = throughText(cluster.state);
          if (mode !== "plain") cluster.run(1000).run(1);
          else cluster.run(1001);
          if (i === 12) cluster.send([{ kind: "configure", config: configWith(root, 31) }]);
        }
        return hash(cluster.state);
      });
      expect(new Set(hashes).size).toBe(1);
    },
  );
});

test("B-35 a job between two updates is charged in full", () => {
  const [few, many] = [0, 40].map((idle) => {
    const cluster = new SharedCluster(configWith(withHalfLife, idle), 1, "gpu=8").run(1000);
    const { state } = cluster.submit(1, ...jobs(5000)).run(minute - 1000);
    return entitlement(state, { queuePath: "root.a" })?.fairShare?.pastUsage;
  });
  expect(many).toBeGreaterThan(0);
  expect(many).toBe(few);
});
