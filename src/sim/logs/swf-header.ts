import { resourcesOf } from "../../core/model/resources/resources.js";
import { escapeControls } from "../../protocol/escape-controls.js";
import { atMostInAll, type NodePlan } from "../workload.js";
import { missingNodes, numberNodes } from "./nodes.js";

interface Header {
  /** Names the installation. */
  readonly title: string;
  /** The calendar time from which submit times count. */
  readonly originAt: number | undefined;
  /** The nodes, or an error message. */
  readonly nodes: readonly NodePlan[] | string;
}

const example = "64xvcore=8";

/** Reads the installation, start time, nodes and processors from an SWF header. */
export function readHeader(text: string): Header {
  const values = new Map<string, string>();
  for (const line of text.slice(0, 100_000).split("\n")) {
    if (/^\s*\d/.test(line)) break;
    const [, key, value] = /^\s*;\s*([A-Za-z]{1,30}):\s*(\S.{0,79})/.exec(line) ?? [];
    if (key !== undefined && value !== undefined) values.set(key, value.trim());
  }
  const owner = values.get("Installation") ?? values.get("Computer") ?? "a log";
  const start = /^[1-9][0-9]{0,9}$/.exec(values.get("UnixStartTime") ?? "");
  const originAt = start === null ? undefined : Number(start[0]) * 1000;
  return { title: `jobs of ${escapeControls(owner)}`, originAt, nodes: nodesOf(values) };
}

/** Divides the header's processors evenly over its nodes. The first nodes get the remainder. */
function nodesOf(values: ReadonlyMap<string, string>): readonly NodePlan[] | string {
  const processors = countIn(values.get("MaxProcs") ?? values.get("MaxNodes"));
  const nodes = Math.min(countIn(values.get("MaxNodes")) || processors, processors);
  if (nodes === 0) return missingNodes(example);
  if (nodes > atMostInAll.nodes)
    return `the header says ${nodes} nodes, too many; add --nodes, such as ${example}`;
  const least = Math.floor(processors / nodes);
  const larger = processors % nodes;
  const counts = [
    [larger, least + 1],
    [nodes - larger, least],
  ] as const;
  return numberNodes(
    counts.map(([count, cores]) => ({ count, capacity: resourcesOf([["vcore", cores * 1000]]) })),
  );
}

function countIn(text = ""): number {
  return Number(/^[0-9]{1,9}(?![0-9])/.exec(text)?.[0] ?? 0);
}
