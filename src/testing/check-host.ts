import { argumentError } from "../core/base/fail.js";
import type { Store } from "../host/store.js";
import { memoize } from "../protocol/config/memoize.js";
import { Warnings } from "../protocol/warnings.js";
import { HostRun, type OpenHost } from "./check-host/host-run.js";
import { MemoryStore } from "./memory-store.js";

/** Options of `checkHost`. */
export interface HostCheck {
  /** The number of runs, each with a different seed. Default 10. */
  readonly lives?: number;
  /** Opens the store after each restart. Default: one `MemoryStore` per run. */
  readonly openStore?: (life: number) => Store;
  /**
   * `basic` omits preemption, declared gangs, reused keys, keyless releases and the shim's own
   * removals of applications. Default `all`.
   */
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
  const { lives = 10, openStore = memoize(() => new MemoryStore()), checks = "all" } = check;
  const warnings = new Warnings();
  warnings.checkOptions("checkHost", check, { lives: true, openStore: true, checks: true });
  if (!(lives >= 1)) warnings.report(`checkHost: with lives: ${lives}, nothing is checked`);
  if (checks !== "all" && checks !== "basic") {
    throw argumentError("checkHost", "checks", '"all" or "basic"', checks);
  }
  for (let number = 1; number <= lives; number += 1) {
    const life = new HostRun(open, () => openStore(number), number, checks);
    await life.run();
    if (checks === "all") await life.runScripts();
    if (life.findings.size > 0) return [...life.findings];
  }
  return [];
}
