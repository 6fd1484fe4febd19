import { expect, test, vi } from "vitest";
import { startBackupRenewer } from "../../../src/kubernetes/control/backup-renewer.js";

// As under Node's permission model, without --allow-worker.
vi.mock("node:worker_threads", async (original) => ({
  ...(await original<object>()),
  Worker: class {
    constructor() {
      throw new Error("access denied");
    }
  },
}));

test("a program that may not start a thread is told so, and runs without the backup", async () => {
  const config = { getCurrentCluster: () => null, applyToHTTPSOptions: async () => {} };
  const faults: string[] = [];
  const lease = { namespace: "ganger", name: "ganger", identity: "a" };
  const backup = startBackupRenewer(config, lease, (fault) => faults.push(`${fault}`));
  backup.noteRenewal({});
  expect(backup.takeRenewalAgeMs()).toBeUndefined();
  await backup.stop();
  expect(faults).toEqual(["Error: access denied"]);
});
