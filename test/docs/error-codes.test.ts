import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { configCodes } from "../../src/core/model/config-fault.js";
import { readPage } from "../support/markdown.js";

test("every error code is documented, by name or by prefix", () => {
  const source = readFileSync(
    new URL("../../src/core/contract/reasons.ts", import.meta.url),
    "utf8",
  );
  const codes = [...(source.match(/(?<=")[A-Z_]+(?=")/g) ?? []), ...configCodes];
  const listed = readPage("reference/error-codes.md").text.match(/(?<=`)[A-Z_]+(?=`)/g) ?? [];
  const isListed = (code: string) =>
    listed.some((entry) => entry === code || (entry.endsWith("_") && code.startsWith(entry)));
  expect(codes.filter((code) => !isListed(code))).toEqual([]);
});
