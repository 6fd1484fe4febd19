import type { Store } from "../host/store.js";
import { Warnings } from "../protocol/warnings.js";
import { HostRun, type OpenHost } from "./check-host/host-run.js";
import { MemoryStore } from "./memory-store.js";

/** Options of `checkHost`. */
export interface HostCheck {
  /** The number of runs, each with a different seed. Default 10. */
  readonly lives?: number;
  /** Opens the store after each restart. Default: one `MemoryStore` per run. */
  readonly openStore?: (life: number) => Store;
  /** `basic` omits preemption, declared gangs and reused keys. Default `all`. */
  readonly checks?: "all" | "basic";
}

/**
 * Tests a shim against fake pods and users. Its process crashes and restarts at random, and pod
 * notifications are delayed, duplicated or lost. It meets declared gangs, placeholders, timeouts,
 * preemption and node loss. All users submit to `root.a`.
 *
 * @returns the findings of the first run that had any; empty if the shim passed
 */
export async function checkHost(open: OpenHost, check: HostCheck = {}): Promise<readonly string[]> {
  const { lives = 10, openStore = memoryStores(), checks = "all" } = check;
  new Warnings().checkOptions("checkHost", check, { lives: true, openStore: true, checks: true });
  for (let number = 1; number <= lives; number += 1) {
    const life = new HostRun(open, () => openStore(number), number);
    await life.run();
    if (checks !== "basic") await life.runScripts();
    if (life.findings.size > 0) return [...life.findings];
  }
  return [];
}

function memoryStores(): (life: number) => Store {
  const stores = new Map<number, Store>();
  return (life) => {
    const store = stores.get(life) ?? new MemoryStore();
    stores.set(life, store);
    return store;
  };
}
