import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, describe, expect, test } from "vitest";
import { usageOf } from "../../src/report/browser/charts/usage.js";
import { unpackPage } from "../../src/report/page/pack.js";
import { stayEnds } from "../../src/report/page/page-data.js";
import { ganger } from "../support/cli.js";

const folder = mkdtempSync(join(tmpdir(), "ganger-"));
afterAll(() => rmSync(folder, { recursive: true }));

describe("ganger simulate --report", () => {
  const path = join(folder, "run.html");
  const { code, stdout } = ganger("simulate", "knavigator", "--profile=classic", "--report", path);
  const [, packed = ""] = /id="data">([^<]*)</.exec(readFileSync(path, "utf8")) ?? [];
  const { head, columns } = unpackPage(gunzipSync(Buffer.from(packed, "base64")));

  test("ends by naming the page that it wrote", () => {
    expect(code).toBe(0);
    expect(stdout.trimEnd().split("\n").at(-1)).toBe(
      `report        ${path} (open it in a browser)`,
    );
  });

  test("contains every job and its completed allocations", () => {
    expect(head.jobs).toHaveLength(53);
    const members = new Float64Array(head.jobs.length);
    for (const [bar, job] of columns.barJob.entries()) {
      if (columns.barKind[bar] !== 2 * stayEnds.indexOf("ended")) continue;
      members[job] = (members[job] ?? 0) + (columns.barMembers[bar] ?? 0);
    }
    expect([...members]).toEqual([...columns.jobMembers]);
  });

  test("contains samples and pending reasons", () => {
    expect(columns.sampleAt.length).toBeGreaterThan(10);
    expect(Math.max(...usageOf(columns).running.values)).toBe(head.summary.capacity);
    expect(head.obstacles.length).toBeGreaterThan(0);
    expect(columns.waiting).toHaveLength(head.obstacles.length * columns.sampleAt.length);
  });

  test("never overwrites an input", () => {
    const trace = join(folder, "both");
    const refused = ganger("simulate", "knavigator", "--trace", trace, "--report", trace);
    expect([refused.code, refused.stderr]).toEqual([
      2,
      `ganger: --report ${trace} would overwrite the trace\n`,
    ]);
    const nowhere = ganger("simulate", "knavigator", "--report", join(folder, "no", "r.html"));
    expect(nowhere.stderr).toContain("there is no such folder");
    expect(existsSync(join(folder, "no"))).toBe(false);
  });
});
