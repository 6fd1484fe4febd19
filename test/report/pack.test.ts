import { gunzipSync } from "node:zlib";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { decodeNumbers, encodeNumbers } from "../../src/report/page/numbers.js";
import { packPage, unpackPage } from "../../src/report/page/pack.js";
import { pageData } from "../../src/report/page/run-page.js";
import { writeReport } from "../../src/report/page/write-report.js";
import { aLab } from "./a-lab.js";

describe("numbers", () => {
  test("of any size and order survive a round trip", async () => {
    const half = Math.floor(Number.MAX_SAFE_INTEGER / 2);
    await fc.assert(
      fc.property(
        fc.array(fc.oneof(fc.integer(), fc.integer({ min: -half, max: half }))),
        (list) => {
          const values = Float64Array.from(list);
          expect(decodeNumbers(encodeNumbers(values), values.length)).toEqual(values);
        },
      ),
    );
  });

  test("that repeat take a byte each", () => {
    expect(encodeNumbers(new Float64Array(100).fill(7))).toHaveLength(100);
  });
});

describe("the data of a page", () => {
  const { run, recorder, samples } = aLab({ nodes: 4, jobs: 50 });
  const data = pageData(run, recorder, samples);

  test("survives a round trip", () => {
    expect(unpackPage(packPage(data))).toEqual(data);
  });

  test("is embedded as base64, whatever the job names are", () => {
    const html = writeReport(run, recorder, samples);
    expect(html).not.toContain("onerror");
    expect(html).not.toContain("five");
    const [, packed = ""] =
      /<script type="text\/plain" id="data">([^<]*)<\/script>/.exec(html) ?? [];
    expect(packed).toMatch(/^[A-Za-z0-9+/=]+$/);
    expect(unpackPage(gunzipSync(Buffer.from(packed, "base64")))).toEqual(data);
    expect(data.head.jobs[0]).toContain("</script>");
  });
});
