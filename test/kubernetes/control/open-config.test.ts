import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { openConfig } from "../../../src/kubernetes/control/open-config.js";

afterEach(() => {
  vi.unstubAllEnvs();
});

test("where nothing names a cluster it says so, and does not guess one", async () => {
  vi.stubEnv("KUBECONFIG", "");
  vi.stubEnv("HOME", mkdtempSync(join(tmpdir(), "ganger-")));
  await expect(openConfig(undefined)).rejects.toThrow("no kubeconfig");
});
