import { expect, test } from "vitest";
import { decodeConfigFile } from "../../../src/protocol/config/index.js";

const map = (data: string) => `kind: ConfigMap\ndata: ${data}\n`;
const queues = "{queues.yaml: 'partitions: [{queues: [{name: a, submitacl: x}]}]'}";

test("a stream is searched to its end for the ConfigMap with a queues.yaml", () => {
  const stream = [map("{other: x}"), "kind: Service\n", map("~"), map(queues)].join("---\n");
  expect(decodeConfigFile(stream)).toMatchObject({
    ok: true,
    config: { partitions: [{ root: { queues: [{ name: "a" }] } }] },
  });
});

test("if no ConfigMap has a queues.yaml, the error points at the first", () => {
  const stream = ["a: b\n", map("{other: x}"), map("{more: y}")].join("---\n");
  expect(decodeConfigFile(stream)).toEqual({
    ok: false,
    issues: [
      {
        code: "CFG_YAML",
        path: "",
        message: 'there is no text "queues.yaml" in the data of this ConfigMap',
        line: 4,
        column: 7,
      },
    ],
  });
});

test("syntax errors and duplicate keys of a ConfigMap are reported", () => {
  const broken = ["a: b\n", "kind: ConfigMap\ndata: }\n"].join("---\n");
  expect(decodeConfigFile(broken)).toMatchObject({ ok: false, issues: [{ line: 4 }] });
  const twice = map("{queues.yaml: 'partitions: []', queues.yaml: 'partitions: []'}");
  expect(decodeConfigFile(twice)).toMatchObject({
    ok: false,
    issues: [{ line: 2, message: 'the key "queues.yaml" is given twice' }],
  });
});

test("a queues.yaml behind a thousand other ConfigMaps is found", () => {
  const stream = [...Array(1001).fill(map("{other: x}")), map(queues)].join("---\n");
  expect(decodeConfigFile(stream)).toMatchObject({ ok: true });
});

test.each([
  ["the chart", "VALUES"],
  ["a parent chart", "yunikorn: {VALUES}"],
  ["Flux", "kind: HelmRelease\nspec: {values: {VALUES}}"],
  ["Argo CD", "spec: {sources: [{chart: other}, {helm: {valuesObject: {VALUES}}}]}"],
])("the Helm values of %s are read", (_, text) => {
  expect(decodeConfigFile(text.replace("VALUES", `yunikornDefaults: ${queues}`))).toMatchObject({
    config: { partitions: [{ root: { queues: [{ name: "a" }] } }] },
  });
});

test("a queue file is not searched for Helm values", () => {
  const text = "partitions: [{queues: [{name: a, properties: {yunikornDefaults: x}}]}]";
  expect(decodeConfigFile(text).ok).toBe(true);
});
