import { expect, test } from "vitest";
import { advance, createState, defaultTiming } from "../../src/index.js";
import { aConfig, aNode, anApplication } from "../../src/testing/index.js";
import { readPage, sectionNamed, tableIn } from "../support/markdown.js";

const rowsOf = (title: string) => tableIn(sectionNamed(readPage("reference/profiles.md"), title));

const differences = readPage("internals/yunikorn-differences.md");
const optionRows = [
  ...rowsOf("Options"),
  ...tableIn(sectionNamed(differences, "Options of classic and modern")),
];

test.each([
  ["classic", 1],
  ["modern", 2],
  ["batch", 3],
] as const)("B-01 the options of %s are as documented", (profile, column) => {
  const { choices } = createState({ config: aConfig(), profile }).profile;
  const actual = Object.entries(choices).map(([name, value]) => `${name} ${value}`);
  const documented = optionRows.map((row) => `${row[0]} ${row[column] || row[2]}`);
  const enabled = (options: string[]) => options.filter((each) => !each.endsWith(" false")).sort();
  expect(enabled(documented)).toEqual(enabled(actual));
});

test("every delay is documented", () => {
  expect(new Set(rowsOf("Delays").map(([name]) => name))).toEqual(
    new Set(Object.keys(defaultTiming)),
  );
});

test.each([{ backfill: false }, { gangPreemption: false }, { reservesNodes: true }])(
  "under batch with %o, what is refused names that option",
  (choices) => {
    const [option = ""] = Object.keys(choices);
    const start = { config: aConfig(), profile: "batch", choices } as const;
    const requests = [
      aNode("n1", "gpu=8", { windows: [{ startAt: 1000, endAt: 2000 }] }),
      anApplication("job"),
      { kind: "updateApplication", applicationID: "job", priority: 1 } as const,
    ];
    const { response } = advance(createState(start), { requests }, 0);
    const refusal = { reason: expect.stringContaining(option) };
    expect([...response.rejectedNodes, ...response.ignored]).toMatchObject([refusal, refusal]);

    const flavored = { flavorResources: ["gpu"], flavors: [{ name: "a", nodeLabels: { a: "a" } }] };
    const partitions = start.config.partitions.map((partition) => ({ ...partition, ...flavored }));
    expect(() => createState({ ...start, config: { partitions } })).toThrow(option);
  },
);
