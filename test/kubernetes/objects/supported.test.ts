import { load } from "js-yaml";
import { expect, test } from "vitest";
import { fieldKeys } from "../../../src/kubernetes/objects/parsing/field-keys.js";
import { readPod } from "../../../src/kubernetes/objects/pods/read-pod.js";
import { blockIn, readPage, sectionNamed } from "../../support/markdown.js";

const page = readPage("reference/kubernetes-manifests.md");

test.each(Object.values(fieldKeys))("the page names %s", (key) => {
  expect(page.text).toContain(key);
});

test("the gang on the page is one", () => {
  const pod = readPod(load(blockIn(sectionNamed(page, "YuniKorn task groups"), "yaml")) ?? {});
  expect(pod).toMatchObject({
    taskGroupName: "workers",
    gang: { taskGroups: [{ name: "workers", minMember: 4 }], style: "Hard", timeoutMs: 600_000 },
    unsupported: null,
    warnings: [],
  });
});
