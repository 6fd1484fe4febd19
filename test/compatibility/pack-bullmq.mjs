// Saves the agent and the client of a built release, for ../machines/released-command.test.ts.
//
//   node test/compatibility/pack-bullmq.mjs CHECKOUT OUTPUT.json.gz
import { writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { gzipSync } from "node:zlib";
import { build } from "rolldown";

const [checkout, output] = process.argv.slice(2);

async function bundle(input) {
  const { output: chunks } = await build({
    cwd: resolve(checkout),
    input,
    platform: "node",
    external: /^(bullmq|ioredis|pg)$/,
    treeshake: { moduleSideEffects: false },
    output: { codeSplitting: false, comments: false },
    write: false,
  });
  return chunks[0].code;
}

const files = {
  "index.js": await bundle("dist/bullmq/index.js"),
  "supervisor.js": await bundle("dist/pool/agent/supervisor.js"),
};
writeFileSync(output, gzipSync(JSON.stringify(files)), { flag: "wx" });
