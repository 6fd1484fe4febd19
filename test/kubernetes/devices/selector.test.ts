import { expect, onTestFinished, test, vi } from "vitest";
import { type Selector, selectorCompiler } from "../../../src/kubernetes/devices/selector.js";
import type { DeviceFacts } from "../../../src/kubernetes/objects/devices/read-slice.js";
import { slow } from "../../support/tiers.js";

const facts: DeviceFacts = {
  name: "gpu-0",
  attributes: {
    model: { string: "H100 NVL" },
    index: { int: 3 },
    numa: { ints: [0, 1] },
    firmware: { versions: ["1.2.3"] },
    healthy: { bool: true },
    driverVersion: { version: "550.54.15+build" },
    "resource.kubernetes.io/pcieRoot": { string: "pci0" },
  },
  capacity: { memory: { value: "80Gi" } },
};
const own = 'device.attributes["a.com"]';
const memory = 'device.capacity["a.com"].memory';
const compile = (expression: string): Selector => selectorCompiler()({ cel: { expression } });
const evaluate = (expression: string) => compile(expression).test({ driver: "a.com", facts });

test.for([
  'device.driver == "a.com" && !device.allowMultipleAllocations',
  `${own}.index in [1, 3] && ${own}.healthy`,
  `${own}.model.lowerAscii().matches("^h[0-9]{3} ")`,
  'device.attributes["resource.kubernetes.io"].pcieRoot.startsWith("pci")',
  'size(device.attributes["b.com"]) == 0 && !("b.com" in device.attributes)',
  `has(${own}.model) && !has(device.attributes["b.com"].model) && "a.com" in device.attributes`,
  `${memory} == quantity("81920Mi") && ${memory}.compareTo(quantity("80G")) > 0`,
  `${memory}.sub(quantity("79Gi")).add(1).asInteger() == 1073741825`,
  'quantity("500m").isLessThan(quantity("1")) && !isQuantity("x") && sign(quantity("-1")) == -1',
  `${own}.driverVersion == semver("550.54.15") && ${own}.driverVersion.minor() == 54`,
  'semver("1.0.0-rc.2").isLessThan(semver("1.0.0-rc.10")) && !isSemver("v1")',
  'semver("v1.0", true).isGreaterThan(semver("1.0.0-rc.1"))',
  `cel.bind(a, ${own}, cel.bind(i, a.index, [1, 2].all(n, n < i) && a.healthy))`,
  `${own}.exists(name, name + "s" == "models")`,
  `${own}.all(k, v, k != "") && !${own}.all(k, v, k == "index" && v == 3)`,
  `${own}.exists(k, v, k == "index" && v == 3) && [5, 6, 5].existsOne(i, v, i > 0 && v == 5)`,
  "device.attributes.exists(domain, all, all.exists(k, v, [k].all(i, w, w == 'pcieRoot')))",
  "[4, 5].transformList(i, v, i + v) == [4, 6] && [4, 5].transformList(i, v, i > 0, v) == [5]",
  '{"a": 1, "b": 2}.transformMap(k, v, k != "a", v * 2) == {"b": 4}',
  '["x", "y"].transformMapEntry(i, v, {v: i}) == {"x": 0, "y": 1}',
  `1 in ${own}.numa && ${own}.numa.includes(0) && !${own}.numa.includes(2)`,
  `${own}.index.includes(3) && !${own}.model.includes("H100")`,
  `${own}.firmware.includes(semver("1.2.3")) && ${own}.firmware[0].minor() == 2`,
  `${own}.missing == 1 || true`,
])("%s is true", (expression) => {
  expect(evaluate(expression)).toBe(true);
  expect(evaluate(`!(${expression})`)).toBe(false);
});

const digits = "[0, 1, 2, 3, 4, 5, 6, 7, 8, 9]";
const nest = (depth: number, wrap: (inner: string) => string, core: string): string =>
  depth === 0 ? core : wrap(nest(depth - 1, wrap, core));
const doubling = (first: string, twice: string): string =>
  `cel.bind(x, ${first}, ${nest(28, (inner) => `cel.bind(x, ${twice}, ${inner})`, "x == x")})`;

test.for([
  ["a missing key", `${own}.modle == "x"`, /modle/],
  ["a number", `${own}.index`, /not a boolean/],
  ["a syntax error", "device.driver ==", /cannot be parsed/],
  ["optional syntax", `${own}.?model.orValue("") == ""`, /optional syntax/],
  ["an unknown function", 'url("a").getHost() == ""', /function "(url|getHost)" is not supported/],
  ["nested loops", nest(12, (inner) => `${digits}.all(i, ${inner})`, "true"), /cost limit/],
  ["nested pairs", nest(12, (inner) => `${digits}.all(i, v, ${inner})`, "true"), /cost limit/],
  ["a repeated key", "[1, 2].transformMapEntry(i, v, {0: v}) == {}", /occurs twice/],
  ["a string that doubles", doubling('"ab"', "x + x"), /cost limit/],
  ["a list that doubles", doubling("[1]", "[x, x]"), /cost limit/],
  ["a huge pattern", '"a".matches("((a{1000}){1000}){1000}")', /cost limit/],
  ["deep brackets", nest(100, (inner) => `(${inner})`, "true"), /deeply nested/],
] as const)("%s is an error", ([, expression, error]) => {
  expect(evaluate(expression)).toMatch(error);
});

test("a selector that is costly on every device is given up after a few", slow, () => {
  const selector = compile(nest(3, (inner) => `${digits}.all(i, ${inner})`, "true"));
  const verdicts = Array.from({ length: 1000 }, () =>
    selector.test({ driver: "a.com", facts: { ...facts } }),
  );
  expect(verdicts[0]).toBe(true);
  expect(verdicts.slice(100)).toEqual(Array(900).fill("it exceeds the cost limit"));
});

test("without the CEL library, a selector says what to install", async () => {
  const loader = "../../../src/kubernetes/devices/cel/load-cel.js";
  // Later test files share these modules.
  onTestFinished(() => {
    vi.doUnmock(loader);
    vi.resetModules();
  });
  vi.resetModules();
  vi.doMock(loader, () => ({ loadCel: () => {} }));
  const { compileCel } = await import("../../../src/kubernetes/devices/cel/compile.js");
  expect(compileCel("true")).toMatch(/npm install @bufbuild\/cel/);
});
