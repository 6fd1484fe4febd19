const sized = /^(\d{1,18}(?:\.\d{1,9})?)(?:([KMGTP])(?:i?B|i)?)?$/i;

/** Parses a number with an optional binary suffix: sacct abbreviates 2048 nodes as `2K`. */
export function parseCount(text: string, defaultSuffix = ""): number | undefined {
  const [, digits, suffix = defaultSuffix] = sized.exec(text) ?? [];
  if (digits === undefined) return undefined;
  if (suffix === "") return Number(digits);
  return Math.round(Number(digits) * 1024 ** ("KMGTP".indexOf(suffix.toUpperCase()) + 1));
}

/** Parses an amount of memory into bytes. Slurm's units are binary, and megabytes by default. */
export function parseMemory(text: string, defaultSuffix = "M"): number | undefined {
  const bytes = parseCount(text, defaultSuffix);
  return bytes && Math.round(bytes);
}

/**
 * Parses a list of trackable resources, such as `cpu=8,mem=64G,node=1,gres/gpu=2`, into `vcore`,
 * `memory`, `nodes`, `gpu` and the other names without `gres/`. Undefined if it is malformed.
 */
export function parseTres(text: string): ReadonlyMap<string, number> | undefined {
  const amounts = new Map<string, number>();
  let typedGpus = 0;
  for (const item of text.split(",")) {
    const [key = "", value = ""] = item.trim().split("=");
    const name = key.replace(/^gres[/:]/, "");
    const amount = name === "mem" ? parseMemory(value) : parseCount(value);
    if (amount === undefined) {
      if (/^(?:cpu|mem|node|gpu)\b/.test(name)) return undefined;
    } else if (name.startsWith("gpu:")) typedGpus += amount;
    else if (name === "cpu") amounts.set("vcore", Math.ceil(amount * 1000));
    else amounts.set(name === "mem" ? "memory" : name === "node" ? "nodes" : name, amount);
  }
  // gres/gpu is the total of all types, but a cluster may track only the types.
  return amounts.has("gpu") ? amounts : amounts.set("gpu", typedGpus);
}

/** Counts the GPUs in a list of generic resources, such as `gpu:a100:4(S:0-1),gpu:t4:2,mps:100`. */
export function countGpus(text: string): number {
  let gpus = 0;
  for (const item of text.replaceAll(/\([^()]*\)/g, "").split(",")) {
    const [name, ...rest] = item.replace(/^(?:PER_[A-Z]+:|gres[:/])/, "").split(/[:=]/);
    if (name?.toLowerCase() !== "gpu") continue;
    const count = rest.at(-1) ?? "";
    gpus += /^\d{1,9}$/.test(count) ? Number(count) : 1;
  }
  return gpus;
}

/** The GPU type in a list of generic or trackable resources; undefined unless there is just one. */
export function findGpuType(text: string): string | undefined {
  const types = new Set(text.toLowerCase().match(/(?<=\bgpu:)\d*[a-z][^=:,(]*/g));
  return types.size === 1 ? [...types][0] : undefined;
}
