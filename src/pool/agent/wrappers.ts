// Tells a *wrapper*, which only waits for other processes of a member, from a *program*, which
// does the work and saves it on SIGTERM.

import { basename } from "node:path";
import { feedsAny } from "./pipes.js";
import { type LiveProcess, readProcessLink, readSystemFile } from "./process-tree.js";

/** The name of a shell's executable, which may have a suffix, as in `ksh93` or `bash (deleted)`. */
const shellName = /^((a|ba|c|da|fi|k|mk|tc|z)?sh|busybox)([^a-z]|$)/;
/** The names of `torchrun`, also within `accelerate launch`, and of `mpirun` in Open MPI and MPICH. */
const rankLauncherName = /^(pt_elastic|torchrun|[op]rterun|mpirun|mpiexec|hydra_pmi_proxy)/;

/** Linux names a script's process after the script, so only its executable shows the shell. */
export function isShell({ pid, name }: LiveProcess): boolean {
  return shellName.test(basename(readProcessLink(pid, "exe") ?? name));
}

/** On SIGTERM, such a launcher signals its ranks' helpers too, or kills the ranks within seconds. */
export function isRankLauncher({ name }: LiveProcess): boolean {
  return rankLauncherName.test(name);
}

/** The process and all its descendants. */
export function listSubtree(root: LiveProcess, all: readonly LiveProcess[]): LiveProcess[] {
  return [root, ...all.flatMap((it) => (it.parent === root.pid ? listSubtree(it, all) : []))];
}

/** Whether a process has a handler that does more than pass the signal on to whole process groups. */
export function maySave(process: LiveProcess): boolean {
  return process.catchesTerm && !signalsGroups(process);
}

function signalsGroups(process: LiveProcess): boolean {
  return isRankLauncher(process) || process.name === "timeout";
}

/** Lists the descendants that must have ended before a process gets SIGTERM. A program has none. */
export function listAwaited(process: LiveProcess, all: readonly LiveProcess[]): LiveProcess[] {
  const below = listSubtree(process, all).slice(1);
  if (signalsGroups(process)) return below;
  const savers = below.filter(maySave);
  // The end of this process would break the program's output, or make the system interrupt it. But
  // a program that reads its input from this process needs that end, in order to stop reading.
  if (!process.catchesTerm || isForkServer(process))
    return savers.length > 0 && !isShell(process) && feedsAny(process, savers) ? [] : savers;
  // A handler may pass the signal to a rank launcher. And if a shell ends before another process
  // group of its session, in which a process is paused, the system sends that group SIGHUP.
  const isJob = ({ group, session }: LiveProcess): boolean =>
    group !== process.group && session === process.session && isShell(process);
  const tops = below.filter((it) => isRankLauncher(it) || isJob(it));
  return tops.flatMap((it) => listSubtree(it, all)).filter(maySave);
}

/**
 * Whether a process may do the work of the program above it, as a rank of Python's `multiprocessing`
 * does: it runs the same executable, and has a handler. So do the workers of a `DataLoader`, but
 * their program watches them, because it cannot go on without them.
 */
export function mayWorkFor(
  program: LiveProcess,
  { pid, group, catchesTerm }: LiveProcess,
): boolean {
  if (program.watchesChildren || !catchesTerm || group !== program.group) return false;
  return readProcessLink(pid, "exe") === readProcessLink(program.pid, "exe");
}

/** Python's fork server imports the main module, and so has a handler that it never acts on. */
function isForkServer({ pid, parent }: LiveProcess): boolean {
  const hasItsCommand = (id: number): boolean =>
    readSystemFile(`/proc/${id}/cmdline`).includes("multiprocessing.forkserver");
  return hasItsCommand(pid) && !hasItsCommand(parent);
}
