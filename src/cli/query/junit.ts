import type { TestResult } from "./test.js";

/** Renders test results as JUnit XML. */
export function asJunit(suite: string, results: readonly TestResult[]): string {
  const failures = results.filter(({ passed }) => !passed).length;
  const counts = `tests="${results.length}" failures="${failures}"`;
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<testsuites ${counts}>`,
    `  <testsuite name="${escapeXml(suite)}" ${counts}>`,
    ...results.map((result) => testCase(suite, result)),
    "  </testsuite>",
    "</testsuites>",
    "",
  ].join("\n");
}

function testCase(suite: string, { name, expected, found, passed }: TestResult): string {
  const names = `name="${escapeXml(name)}" classname="${escapeXml(suite)}"`;
  if (passed) return `    <testcase ${names}/>`;
  const message = escapeXml(`expected: ${expected}`);
  const failure = `<failure message="${message}">${escapeXml(found)}</failure>`;
  return `    <testcase ${names}>${failure}</testcase>`;
}

/** Characters that XML cannot represent become question marks. */
function escapeXml(text: string): string {
  return text
    .replaceAll(/(?![\t\n\r])\p{Cc}|\p{Cs}|[\uFFFE\uFFFF]/gu, "?")
    .replaceAll("&", "&amp;")
    .replaceAll("<", "&lt;")
    .replaceAll(">", "&gt;")
    .replaceAll('"', "&quot;");
}
