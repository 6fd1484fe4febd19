import { readFileSync } from "node:fs";
import { join } from "node:path";
import { loadAll } from "js-yaml";
import { describe, expect, test } from "vitest";
import { renderHelp } from "../../../src/cli/program.js";
import { createState } from "../../../src/core/create-state.js";
import { Metrics } from "../../../src/kubernetes/control/metrics.js";
import type { PodObject } from "../../../src/kubernetes/objects/parsing/pod-object.js";
import { readPod } from "../../../src/kubernetes/objects/pods/read-pod.js";
import { decodeConfigFile } from "../../../src/protocol/config/index.js";
import { aConfig } from "../../../src/testing/index.js";
import { readPage, sectionNamed, tableIn } from "../../support/markdown.js";

const page = readPage("guides/kubernetes.md");

function read(name: string): string {
  return readFileSync(join(import.meta.dirname, "../../../docs/kubernetes", name), "utf8");
}

describe("the manifests", () => {
  // As in JobSet 0.12.0 and LeaderWorkerSet 0.10.0.
  test.each([
    ["JobSet's manifests", "jobset-system:jobset-controller-manager"],
    ["JobSet's chart", "jobset-system:jobset-controller"],
    ["LeaderWorkerSet's manifests and chart", "lws-system:lws-controller-manager"],
  ])("trust the controller of %s with user annotations", (_, account) => {
    expect(read("user-info-policy.yaml")).toContain(`'system:serviceaccount:${account}'`);
  });

  test.each([
    ["access.yaml", 8],
    ["queues.yaml", 1],
    ["user-info-policy.yaml", 2],
    ["queue-policy.yaml", 2],
    ["deployment.yaml", 1],
    ["gang-job.yaml", 1],
  ])("%s has %i objects, and the page names it", (name, count) => {
    const objects = loadAll(read(name));
    const whole = expect.objectContaining({
      apiVersion: expect.any(String),
      kind: expect.any(String),
      metadata: expect.any(Object),
    });
    expect(objects).toEqual(Array.from({ length: count }, () => whole));
    expect(page.text).toContain(`](../kubernetes/${name})`);
  });

  test("the example queues are valid, without warnings", () => {
    expect(decodeConfigFile(read("queues.yaml"))).toMatchObject({ ok: true, warnings: [] });
  });

  test("the pods of the Job are a gang of as many as it starts at once", () => {
    const job: { spec?: { template?: PodObject } } = loadAll(read("gang-job.yaml"))[0] ?? {};
    expect(job).toMatchObject({ spec: { parallelism: 4, completions: 4 } });
    const pod = readPod(job.spec?.template ?? {});
    const size = { vcore: 1000, memory: 1024 ** 3, pods: 1 };
    expect(pod).toMatchObject({
      schedulerName: "ganger",
      queueName: "root.lab",
      resources: size,
      gang: { taskGroups: [{ name: pod.taskGroupName, minMember: 4, minResource: size }] },
      unsupported: null,
      warnings: [],
    });
  });
});

describe("the page", () => {
  const rows = (title: string, of = page) => tableIn(sectionNamed(of, title), 0);

  // cli-reference.test.ts checks that the command reference has every option.
  test("names only options of the command under its settings", () => {
    const names = renderHelp("kubernetes").match(/(?<=^ {2})--\S+/gm);
    const settings = /^## Settings$.*?^## /ms.exec(page.text)?.[0] ?? "";
    expect(settings).toContain("(../reference/cli.md#ganger-kubernetes)");
    expect(names).toEqual(expect.arrayContaining(settings.match(/--[a-z-]+/g) ?? ["none"]));
  });

  test("has each metric", () => {
    const state = createState({ config: aConfig() });
    const text = new Metrics(() => ({ state, waiting: [], isLeader: false })).render();
    const names = [...text.matchAll(/^# TYPE (\S+)/gm)].map(([, name]) => name);
    const onPage = rows("Metrics and alerts", readPage("guides/operating.md")).flatMap(
      ([cell = ""]) => cell.match(/ganger_\w+/g) ?? [],
    );
    expect(onPage.sort()).toEqual(names.sort());
  });
});
