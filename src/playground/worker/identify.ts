import { mebibyte } from "../../cli/input/file-text.js";
import { isLog } from "../../cli/input/load-workload.js";
import { readObjects } from "../../kubernetes/offline/read-objects.js";
import { isWork } from "../../kubernetes/offline/workloads/controllers.js";
import { isManifest } from "../../sim/logs/kubernetes/manifests.js";
import { isOpenbNodes } from "../../sim/logs/openb-nodes.js";
import { guessColumn } from "../../sim/logs/propose-columns.js";
import { isSacct } from "../../sim/logs/slurm/sacct.js";
import { isSlurmConf } from "../../sim/logs/slurm/slurm-conf.js";
import { findAssociationHeader } from "../../sim/queues/associations.js";
import { importQueues } from "../../sim/queues/import-queues.js";
import { hasQueues, listsNodes } from "../command.js";
import { isScenario } from "../link.js";
import type { Content } from "../messages.js";
import { mount, readText } from "./input-files.js";

/** The key under which a ConfigMap holds YuniKorn's queues, valid or not, outside a comment. */
const queueMapKey = /^[^#\n]*\bqueues\.yaml(\.gz)?["']?\s*:/m;

/**
 * Finds out what files hold, with the tests of the command line's loaders. Throws if one is
 * unreadable.
 */
export async function identify(files: readonly File[]): Promise<Content[]> {
  await mount(files);
  return files.map((file) => {
    const read = readText(file.name);
    if (!read.ok) throw new Error(read.message);
    // Random bytes, and the coordinates of a drawing, can look like the rows of a table.
    if (file.type.startsWith("image/") || read.text.slice(0, 10_000).includes("\0"))
      throw unknownFormat(file.name);
    return { file, ...contentOf(read.text, file.name) };
  });
}

/**
 * Classifies one file. A file with errors counts as what it was meant to be, so that its loader
 * reports them.
 */
function contentOf(text: string, name: string): Omit<Content, "file"> {
  if (isManifest(text)) {
    const read = readObjects(text);
    if (read.ok ? read.objects.some(isWork) : text.includes("containers")) return { isLog: true };
    const hasNodes = listsNodes(text);
    const isOnlyNodes = hasNodes && !importQueues(text) && !queueMapKey.test(text);
    return isOnlyNodes ? { hasNodes } : { hasNodes, queues: text };
  }
  // A file that a slurm.conf includes can hold anything.
  if (isSlurmConf(text) || isOpenbNodes(text) || name.endsWith(".conf")) return { hasNodes: true };
  if (listsAssociations(text) && !isScenario(text)) return { queues: text };
  if (isLog(text)) return { isLog: true };
  if (!hasQueues(text)) throw new Error(`${name}: is empty`);
  if (isScenario(text) || /^nodes:/m.test(text))
    return text.length > mebibyte ? { isLog: true } : { scenario: text };
  if (/partition|queues/i.test(text)) return { queues: text };
  throw unknownFormat(name);
}

function unknownFormat(name: string): Error {
  return new Error(
    `${name}: has an unknown format; expected a scenario, a job log, nodes or queues`,
  );
}

/**
 * Whether a text lists Slurm's associations (accounts and shares). A job log can have those columns
 * too, but only jobs have times and sizes.
 */
function listsAssociations(text: string): boolean {
  const header = findAssociationHeader(text);
  if (header === undefined || isSacct(text)) return false;
  return !["submit", "start", "end", "run", "gpu", "vcore"].some((it) => guessColumn(header, it));
}
