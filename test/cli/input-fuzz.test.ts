import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readObjects } from "../../src/kubernetes/offline/read-objects.js";
import { streamObjects } from "../../src/kubernetes/offline/stream-objects.js";
import { Random } from "../../src/sim/random.js";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";

/** Damaged copies per sample. Raise it with FUZZ_RUNS for a long run. */
const runs = Number(process.env["FUZZ_RUNS"] ?? 15);
const timeout = 10_000 + 500 * runs;

const folder = new Folder();
const input = (name: string): string => join(import.meta.dirname, "inputs", name);
const example = (name: string): string => input(`../../../docs/examples/cluster/${name}`);
const textOf = (path: string): string => readFileSync(path, "utf8");

const fragments = [
  ..."\"'|,;:=[]{}#*&\\\n\r\t\0é.-+",
  ...["", "0", "-1", "0.5", "1,234", "1e99", "4294967296", "9".repeat(30), "01/02/2026", "1Ei"],
  ...["null", "true", "[]", "{}", "[null]", "Unknown", "__proto__", "root", "x".repeat(300)],
];

/** Replaces, extends or removes up to three words, values or lines. */
function damage(sample: string, random: Random): string {
  const below = (count: number): number => random.within({ min: 0, max: count - 1 });
  let text = sample;
  for (let left = below(3); left >= 0; left -= 1) {
    const parts = text.split([/\b/, /(?<=\n)/, /(?<=: |[|,=])|(?=[|,\n])/][below(3)] ?? "");
    const [at, fragment = ""] = [below(parts.length), fragments[below(fragments.length)]];
    const choices = [fragment, fragment, parts[at] + fragment, parts[below(parts.length)], ""];
    parts[at] = choices[below(choices.length)] ?? "";
    text = parts.join("");
  }
  return text;
}

/** Gives one field of the objects a value of another type, and returns them as a JSON list. */
function retype(sample: string, random: Random): string {
  const read = readObjects(sample);
  const list = { kind: "List", items: read.ok ? read.objects : [] };
  const values: unknown[] = [null, true, -1, 1e99, "", "x", [], [null], [1], {}, { toString: 1 }];
  let left = random.within({ min: 2, max: JSON.stringify(list).split(/":|\[/).length });
  return JSON.stringify(list, (_, value: unknown) => {
    left -= 1;
    return left === 0 ? values[random.next() % values.length] : value;
  });
}

const nodes = "--nodes=2xgpu=8,vcore=64,memory=512Gi";
const table = "id,s,r,g,q,p,l\n1,2026-03-02 08:00,1.5,4,a,1,9\n2,2026-03-02 09:00,60,9,b.c,2,1h\n";
const columns = "--columns=id=id,submit=s,run=r,gpu=g,queue=q,user=q,priority=p,limit=l";
const swf = `; MaxNodes: 2\n; MaxProcs: 8\n; UnixStartTime: 900000000
1 0 5 60 8 -1 -1 8 90 -1 1 1 1 1 1 1 -1 -1\n2 5 0 60 2 -1 -1 2 -1 -1 5 1 1 1 1 1 1 10\n`;
const explain = ["explain", "--queues", example("queues.yaml")];
const onNodes = ["--nodes", example("nodes.yaml")];

type Sample = readonly [name: string, text: string, args: readonly string[]];

const objects: readonly Sample[] = [
  ["pods", textOf(example("pods.yaml")), [...explain, ...onNodes, "--pods"]],
  ["pod fields", textOf(input("detailed-pod.yaml")), [...explain, ...onNodes, "--pods"]],
  ["simulated pods", textOf(input("detailed-pod.yaml")), ["simulate", ...onNodes]],
  ["nodes", textOf(example("nodes.yaml")), [...explain, "--pods", example("pods.yaml"), "--nodes"]],
  ["simulated nodes", textOf(example("nodes.yaml")), ["simulate", input("sacct.json"), "--nodes"]],
  ["manifests", textOf(example("train.yaml")), ["simulate", ...onNodes, "--run-time=1h"]],
];
const samples: readonly Sample[] = [
  ["tables", table, ["simulate", nodes, columns]],
  ["SWF", swf, ["simulate"]],
  ...["-gpus.txt", "-fixed-width.txt", "-bar-in-field.txt", "-memory-suffix.txt", ".json"].map(
    (name): Sample => [`sacct${name}`, textOf(input(`sacct${name}`)), ["simulate", nodes]],
  ),
  ["slurm.conf", textOf(input("slurm.conf")), ["simulate", input("sacct-gpus.txt"), "--nodes"]],
  ["scenarios", textOf(input("minimal-scenario.yaml")), ["simulate"]],
  ...objects,
];

function findFailures([, sample, args]: Sample, change: typeof damage): string[] {
  const failures = new Map<string, string>();
  for (let seed = 1; seed <= runs; seed += 1) {
    const text = change(sample, new Random(seed));
    try {
      const { code, stdout, stderr } = ganger(...args, folder.file("input", text));
      const isClean = code === 2 ? /^ganger: .+\n$/.test(stderr) : /^(?!.*NaN)./s.test(stdout);
      if (!isClean) failures.set(stderr + stdout, `seed ${seed}`);
    } catch (error) {
      failures.set(error instanceof Error ? `${error.stack?.split("\n", 3)}` : "", `seed ${seed}`);
    }
  }
  return [...failures].map(([failure, seed]) => `${seed}: ${failure}`);
}

test.each(samples)("damaged %s: a result or a one-line error", { timeout }, (...sample) => {
  expect(findFailures(sample, damage)).toEqual([]);
});

test.each(objects)(
  "%s with wrong types: a result or a one-line error",
  { timeout },
  (...sample) => {
    expect(findFailures(sample, retype)).toEqual([]);
  },
);

test("the streaming reader accepts only what the whole-file reader accepts", { timeout }, () => {
  for (let seed = 1; seed <= runs; seed += 1) {
    const random = new Random(seed);
    const text = damage(retype(textOf(example("pods.yaml")), random), random);
    const read = streamObjects([text]);
    if (read.ok && read.objects.length > 0) expect(readObjects(text).ok).toBe(true);
    else if (!read.ok) expect(read.message).toMatch(/^.+$/);
  }
});
