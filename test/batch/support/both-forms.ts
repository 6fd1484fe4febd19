import { describe, expect, onTestFinished } from "vitest";
import { Cluster } from "./cluster.js";

/** Runs a suite for gangs with and without placeholders, and checks the invariants at the end. */
export function describeBothForms(title, suite) {
  describe.each([
    ["without", false],
    ["with", true],
  ])(`${title}, %s placeholders`, (_, placeholders) => {
    suite((nodes, queues, options) => {
      const cluster = new Cluster(nodes, queues, { ...options, placeholders });
      onTestFinished(() => expect(cluster.faults).toEqual([]));
      return cluster;
    });
  });
}

/** Lets three days pass, and expects that a job started within a time from now. */
export function expectStart(cluster, id, withinMs) {
  const from = cluster.now;
  cluster.wait(3 * 86_400_000);
  expect(cluster.jobs.get(id).startedAt - from).toBeLessThanOrEqual(withinMs);
}
