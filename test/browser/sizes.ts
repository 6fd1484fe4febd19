import { gzipSync } from "node:zlib";
import { bundle } from "./bundle.js";

export const programs = [
  'export { advance, createState } from "ganger";',
  'export * from "ganger";',
  'export * from "ganger/config";',
  'export * from "ganger/protocol";',
];

/** What a program adds to the bundle of a page in kB: minified, and then gzipped. */
export async function sizesOf(program: string): Promise<number[]> {
  const code = Buffer.from(await bundle(program));
  return [code, gzipSync(code)].map(({ length }) => length / 1000);
}

/** Prints the table of `npm run size`. */
export async function main(): Promise<void> {
  console.log(`${"".padEnd(48)}minified    gzip`);
  for (const program of programs) {
    const cells = (await sizesOf(program)).map((size) => size.toFixed(0).padStart(8));
    console.log(program.padEnd(48) + cells.join(""));
  }
}
