import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { openConfig } from "../../../src/kubernetes/control/open-config.js";

afterEach(() => {
  vi.unstubAllEnvs();
});

test("a missing kubeconfig is an error", async () => {
  vi.stubEnv("KUBECONFIG", "");
  vi.stubEnv("HOME", mkdtempSync(join(tmpdir(), "ganger-")));
  await expect(openConfig(undefined)).rejects.toThrow("no kubeconfig");
});
