import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { readQueueFiles } from "../../src/cli/input/input-files.js";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { slow } from "../support/tiers.js";

const folder = new Folder();
const file = folder.file.bind(folder);

const good = file(
  "good.yaml",
  'partitions: [{name: default, queues: [{name: a, submitacl: "*"}]}]\n',
);
const bad = file(
  "bad.yaml",
  `partitions:
  - name: default
    queues:
      - name: a.b
        maxapplications: "5"
      - name: c
        resources:
          max: {memory: 5K}
`,
);
const odd = file(
  "odd.yaml",
  `partitions:
  - name: default
    queues:
      - name: a
        resources:
          max:
            memory: 4096
        submitacl: "*"
`,
);

const advice = "write a whole number and one of k M G T P E Ki Mi Gi Ti Pi Ei";
const wrong = `${bad}:5:9 CFG_YAML expected a non-negative integer
${bad}:8:17 QTY_SUFFIX invalid suffix: "5K" for memory of queue root.c; ${advice}
`;

describe("ganger validate", () => {
  test("a valid file prints nothing", () => {
    expect(ganger("validate", good)).toEqual({ code: 0, stdout: "", stderr: "" });
  });

  test("errors are printed with line and column, all of them", () => {
    expect(ganger("validate", good, bad)).toEqual({ code: 1, stdout: wrong, stderr: "" });
  });

  test("warnings are printed, and count only with --strict", () => {
    const stdout = `${odd}:7:13 WARN_UNIT memory "4096" is less than 1Mi: the unit is bytes\n`;
    expect(ganger("validate", odd)).toEqual({ code: 0, stdout, stderr: "" });
    expect(ganger("validate", odd, "--strict")).toEqual({ code: 1, stdout, stderr: "" });
  });

  test("--json prints the same as data", () => {
    const { code, stdout } = ganger("validate", "--json", odd, good);
    expect(code).toBe(0);
    expect(JSON.parse(stdout)).toEqual({
      files: [
        {
          file: odd,
          errors: [],
          warnings: [
            {
              code: "WARN_UNIT",
              message: 'memory "4096" is less than 1Mi: the unit is bytes',
              path: "partitions.0.queues.0.resources.max.memory",
              line: 7,
              column: 13,
            },
          ],
        },
        { file: good, errors: [], warnings: [] },
      ],
    });
  });

  test("an unreadable file is an error, and the other files are still checked", () => {
    const { code, stdout, stderr } = ganger(
      "validate",
      join(folder.path, "none"),
      odd,
      folder.path,
    );
    expect(code).toBe(2);
    expect(stdout).toContain("WARN_UNIT");
    expect(stderr).toContain("none: there is no such file\n");
    expect(stderr).toContain("it is a directory\n");
  });

  test("a name cannot forge a line or move the cursor", () => {
    const path = file(
      "forged.yaml",
      'partitions: [{queues: [{name: "a\\nb:1:1 X\\e[2J\\u2028"}]}]',
    );
    const { stdout } = ganger("validate", path);
    expect(stdout).toBe(
      `${path}:1:24 CFG_QUEUE_NAME invalid queue name "a\\u{a}b:1:1 X\\u{1b}[2J\\u{2028}"\n`,
    );
  });
});

/** A queues.yaml in a manifest, below as many lines as there are before it. */
const manifest = (header: string, body: string) => `# Some comment.
apiVersion: v1
kind: Service
---
kind: ConfigMap
metadata: {name: scheduler}
data:
  other: x
  queues.yaml: ${header}
${body}  more: y
`;

describe("a ConfigMap", () => {
  const body = "    partitions:\n      - queues:\n          - nmae: a\n";

  test.each([
    ["|", body, "12:13"],
    ["|-", body, "12:13"],
    ["|2  # literal", body, "12:13"],
    ["|", `\n${body}`, "13:13"],
    ["|", body.replaceAll("    p", "   p").replaceAll("      -", "     -"), "12:12"],
    ['"partitions: [{queues: [{nmae: a}]}]"', "", "9:16"],
  ])("positions in %j are those of the file", (header, text, at) => {
    const path = file("map.yaml", manifest(header, text));
    const { code, stdout } = ganger("validate", path);
    expect(code).toBe(1);
    expect(stdout).toContain(`${path}:${at} CFG_YAML unknown key "nmae"; did you mean name?\n`);
  });

  test("warnings are found in it, and JSON is a manifest too", () => {
    const queues = { name: "a", resources: { max: { memory: 5 } } };
    const text = JSON.stringify({ partitions: [{ queues: [queues] }] });
    const json = JSON.stringify({ kind: "ConfigMap", data: { "queues.yaml": text } });
    const { code, stdout } = ganger("validate", file("map.json", json));
    expect([code, stdout]).toEqual([0, expect.stringContaining("WARN_UNIT")]);
  });

  test("one without queues is refused", () => {
    for (const data of ["{}", "{a: b}", "{queues.yaml: []}", "~"]) {
      const path = file("none.yaml", `kind: ConfigMap\ndata: ${data}\n`);
      const { code, stdout } = ganger("validate", path);
      expect([code, stdout], data).toEqual([1, expect.stringContaining('no text "queues.yaml"')]);
    }
  });

  test("a queues.yaml that mentions a ConfigMap is not treated as one", () => {
    const path = file("plain.yaml", "# kind: ConfigMap\npartitions: [{queues: [{nmae: a}]}]\n");
    expect(ganger("validate", path).stdout).toContain(`${path}:2:25 CFG_YAML unknown key "nmae"`);
  });
});

test.each([
  [["validate"], "missing required argument 'file'"],
  [["validate", ""], "argument 'file' is empty"],
  [["validate", "x", "--seed", "3"], "unknown option '--seed'"],
  [["simulate", "--strict"], "unknown option '--strict'"],
])("%j is a usage error", (args, message) => {
  const { code, stdout, stderr } = ganger(...args);
  expect({ code, stdout }).toEqual({ code: 2, stdout: "" });
  expect(stderr).toContain(message);
});

describe("a file with several ConfigMaps", () => {
  const queues = (name: string) => `'partitions: [{queues: [{name: ${name}, submitacl: "*"}]}]'`;
  const map = (name: string, body: string) =>
    `kind: ConfigMap\nmetadata: {name: ${name}}\n${body}\n`;
  const [valid, invalid] = ["lab", "a.b"].map((name) => `data: {queues.yaml: ${queues(name)}}`);
  const [defaults, configs] = ["yunikorn-defaults", "yunikorn-configs"];
  const compressed = (name: string) =>
    `binaryData: {queues.yaml.gz: ${gzipSync(queues(name).slice(1, -1)).toString("base64")}}`;

  test.each([
    ["invalid queues override the defaults", [map(defaults, valid), map(configs, invalid)], 7],
    [
      "they override Helm values",
      [`yunikornDefaults: {queues.yaml: ${queues("lab")}}\n`, map(configs, invalid)],
      5,
    ],
    ["a second cluster has invalid queues", [map(configs, valid), map(configs, invalid)], 7],
    ["the defaults are invalid and in use", [map(configs, "data: {}"), map(defaults, invalid)], 7],
    ["the overriding queues are no YAML", [map(defaults, valid), map(configs, `${valid}}`)], 7],
  ])("fails if %s", (_, maps, line) => {
    const path = file("maps.yaml", maps.join("---\n"));
    const { code, stdout } = ganger("validate", "--strict", path);
    expect([code, stdout]).toEqual([1, expect.stringContaining(`${path}:${line}:`)]);
  });

  const list = (...items: string[]) =>
    `apiVersion: v1\nkind: List\nitems:\n${items.map((item) => `- ${item.trim().replaceAll("\n", "\n  ")}\n`).join("")}`;

  test.each([
    ["they are compressed", [map(defaults, compressed("lab")), map(configs, compressed("a.b"))]],
    ["only the defaults are compressed", [map(defaults, compressed("lab")), map(configs, invalid)]],
    ["a second cluster's are compressed", [map(configs, valid), map(configs, compressed("a.b"))]],
    ["only the first cluster's are", [map(configs, compressed("lab")), map(configs, invalid)]],
    ["they are in a list", [list(map(defaults, valid), map(configs, invalid))]],
  ])("names the ConfigMap with the invalid queues if %s", (_, maps) => {
    const path = file("maps.yaml", maps.join("---\n"));
    const place = expect.stringContaining(`${path} (queues.yaml of ConfigMap ${configs}):1:`);
    expect(ganger("validate", "--strict", path)).toMatchObject({ code: 1, stdout: place });
  });

  test("--queues names it too, in a list with other kinds", () => {
    const path = file("maps.yaml", list("kind: Service", map(configs, invalid)));
    const stderr = expect.stringContaining(`${path} (queues.yaml of ConfigMap ${configs}):1:`);
    expect(ganger("simulate", "--queues", path)).toMatchObject({ code: 2, stderr });
  });

  test("--json keeps the file's name, and adds the ConfigMap with its namespace", () => {
    const maps = [map(`${configs}, namespace: a`, valid), map(`${configs}, namespace: b`, invalid)];
    const path = file("maps.yaml", list(...maps));
    expect(JSON.parse(ganger("validate", "--json", path).stdout).files).toMatchObject([
      { file: path, configMap: `a/${configs}`, errors: [] },
      { file: path, configMap: `b/${configs}`, errors: [{ line: 1 }] },
    ]);
  });

  test.each([
    ["a Service", "kind: Service\nmetadata: {name: web}"],
    ["an invalid Pod", "kind: Pod\nspec: {containers: 5}"],
    ["a ResourceQuota", "apiVersion: v1\nkind: ResourceQuota\nspec: {hard: {pods: 5}}"],
    ["a Secret of that name", map(configs, invalid).replace("ConfigMap", "Secret")],
  ])("reads a list that also has %s", (_, other) => {
    const path = file("maps.yaml", list(other, map(configs, valid)));
    const printed = { code: 0, stdout: queues("lab").slice(1, -1), stderr: "" };
    expect(ganger("validate", "--strict", "--print", path)).toEqual(printed);
  });

  test("says so if the queues in a list are not text", () => {
    const path = file("maps.yaml", list(map(configs, "data: {queues.yaml: {partitions: []}}")));
    const stderr = expect.stringContaining(`${configs}): expected text`);
    expect(ganger("validate", path)).toMatchObject({ code: 2, stderr });
  });

  test.each([
    ["a second cluster's compressed queues", map(configs, compressed("lab"))],
    ["another program's queues.yaml", map("broker", "data: {queues.yaml: 'queues: []'}")],
    [
      "a text that names the key",
      map("notes", "data: {readme: 'About queues.yaml: see the wiki'}"),
    ],
  ])("passes beside %s", (_, other) => {
    const path = file("maps.yaml", [map(configs, valid), other].join("---\n"));
    expect(ganger("validate", "--strict", path)).toEqual({ code: 0, stdout: "", stderr: "" });
  });

  test("passes if valid queues override invalid defaults, which other commands ignore too", () => {
    const path = file("maps.yaml", [map(defaults, invalid), map(configs, valid)].join("---\n"));
    expect(ganger("validate", "--strict", path)).toEqual({ code: 0, stdout: "", stderr: "" });
    const cluster = join(import.meta.dirname, "../../docs/examples/cluster");
    const files = ["--queues", path, "--nodes", `${cluster}/nodes.yaml`];
    const { stdout } = ganger(
      "entitlement",
      "root.lab",
      ...files,
      "--pods",
      `${cluster}/pods.yaml`,
    );
    expect(stdout).toContain("root.lab");
  });
});

test.each([
  ["that are not used", (i: number) => `map-${i}`, 1],
  ["with the same name", () => "yunikorn-configs", 20],
])(
  "compressed ConfigMaps %s are not all held in memory",
  { ...slow, timeout: 120_000 },
  (_, nameOf, count) => {
    const binaryData = { "queues.yaml.gz": gzipSync("#".repeat(30 << 20)).toString("base64") };
    const items = Array.from({ length: 20 }, (_, i) => ({
      kind: "ConfigMap",
      metadata: { name: nameOf(i) },
      binaryData,
    }));
    const before = process.memoryUsage().heapUsed;
    const reads = readQueueFiles(file("maps.json", JSON.stringify({ kind: "List", items })));
    reads.next();
    expect(process.memoryUsage().heapUsed - before).toBeLessThan(200e6);
    expect(1 + [...reads].length).toBe(count);
  },
);

test("errors do not repeat a ConfigMap's name of any length", () => {
  const data = { "queues.yaml": "partitions: [{ name: default, queues: [{ name: a.b }] }]" };
  const items = [{ kind: "ConfigMap", metadata: { name: "n".repeat(100_000) }, data }];
  const { code, stdout } = ganger(
    "validate",
    file("long.json", JSON.stringify({ kind: "List", items })),
  );
  expect([code, stdout.length < 1000]).toEqual([1, true]);
});
