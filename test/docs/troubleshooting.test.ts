import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ganger } from "../support/cli.js";

const docs = join(import.meta.dirname, "../../docs");
const path = join(docs, "guides/troubleshooting.md");
const page = readFileSync(path, "utf8");
const consoles = [...page.matchAll(/^```console\n([\s\S]*?)^```$/gm)].flatMap(([, text = ""]) =>
  text.split(/^\$ npx ganger /m).slice(1),
);

/** As if the command was given in the folder of the example. */
function runThere(command: string) {
  const folder = join(docs, "examples/cluster");
  const words = command.split(" ");
  const files = ["nodes", "pods", "queues"].map((name) => `--${name}=${folder}/${name}.yaml`);
  const isTest = words[0] === "test";
  const args = words.map((word) => (word.endsWith(".yaml") ? join(folder, word) : word));
  return ganger(...args, ...(isTest ? [] : files));
}

test.each(
  consoles.map((text) => {
    const [command = "", ...answer] = text.split("\n");
    return [command, answer.join("\n")] as const;
  }),
)("ganger %s answers as docs/guides/troubleshooting.md says", (command, answer) => {
  const { stdout, stderr } = runThere(command);
  // `UPDATE=1` writes the output into the page, to be reviewed like code.
  if (process.env["UPDATE"] === "1") {
    const shown = `${command}\n${answer}`;
    writeFileSync(path, readFileSync(path, "utf8").replace(shown, `${command}\n${stdout}`));
  } else expect(stderr + stdout).toBe(answer);
});

test("the file of expectations is the one that docs/guides/troubleshooting.md shows", () => {
  const file = readFileSync(join(docs, "examples/cluster/expectations.yaml"), "utf8");
  expect(page).toContain(`\`\`\`yaml\n${file}\`\`\``);
});

test.each(["queues", "default-queues"])(
  "the export names the ConfigMap of the chart's %s",
  (name) => {
    const template = readFileSync(join(docs, `kubernetes/chart/templates/${name}.yaml`), "utf8");
    expect(/kubectl get configmap .*/.exec(page)[0]).toContain(
      /name: (yunikorn-\w+)/.exec(template)[1],
    );
  },
);
