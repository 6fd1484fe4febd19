import { syncBuiltinESMExports } from "node:module";
import threads from "node:worker_threads";
import { expect, onTestFinished, test, vi } from "vitest";
import { startBackupRenewer } from "../../../src/kubernetes/control/backup-renewer.js";

// As under Node's permission model, without --allow-worker. Test files share their modules, so
// `vi.mock` would miss a module that an earlier file has loaded, and would reach into later files.
function forbidThreads() {
  const spy = vi.spyOn(threads, "Worker").mockImplementation(
    class {
      constructor() {
        throw new Error("access denied");
      }
    },
  );
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
}

test("a program that may not start a thread is told so, and runs without the backup", async () => {
  forbidThreads();
  const config = { getCurrentCluster: () => null, applyToHTTPSOptions: async () => {} };
  const faults: string[] = [];
  const lease = { namespace: "ganger", name: "ganger", identity: "a" };
  const backup = startBackupRenewer(config, lease, (fault) => faults.push(`${fault}`));
  backup.noteRenewal({});
  expect(backup.takeRenewalAgeMs()).toBeUndefined();
  await backup.stop();
  expect(faults).toEqual(["Error: access denied"]);
});
