import { show } from "../../scenario/messages.js";
import { atMostInAll } from "../../workload.js";
import { InputError } from "../input-error.js";

/** Expands a Slurm host list such as `login,r[1-2]n[01-04,07]`. Throws `InputError`. */
export function expandHostlist(text: string, where: string): string[] {
  const invalid = (): InputError =>
    new InputError(`${where}: ${show(text)} is not a host list such as node[01-16,20]`);
  const checkCount = (count: number): void => {
    if (count <= atMostInAll.nodes) return;
    throw new InputError(`${where}: ${show(text)} names more than ${atMostInAll.nodes} nodes`);
  };
  const expandRanges = (ranges: string): string[] => {
    const numbers: string[] = [];
    for (const range of ranges.split(",")) {
      const [, from, to = from] = /^(\d{1,9})(?:-(\d{1,9}))?$/.exec(range.trim()) ?? [];
      if (from === undefined || Number(to) < Number(from)) throw invalid();
      checkCount(numbers.length + Number(to) - Number(from) + 1);
      for (let number = Number(from); number <= Number(to); number += 1) {
        numbers.push(String(number).padStart(from.length, "0"));
      }
    }
    return numbers;
  };
  const hosts: string[] = [];
  let stems = [""];
  for (const [token, ranges] of `${text},`.matchAll(/\[([^[\]]*)\]|[^[\],\s]+|./gs)) {
    if (/^[[\]]$|[={}]/.test(token) || (stems[0] ?? "").length > 255) throw invalid();
    if (/^[,\s]$/.test(token)) {
      for (const stem of stems) if (stem !== "") hosts.push(stem);
      stems = [""];
      continue;
    }
    const endings = ranges === undefined ? [token] : expandRanges(ranges);
    checkCount(hosts.length + stems.length * endings.length);
    stems = stems.flatMap((stem) => endings.map((ending) => stem + ending));
  }
  return hosts;
}
