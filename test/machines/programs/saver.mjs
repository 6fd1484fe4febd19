// Behaves like PyTorch with DataLoader workers: it fails as soon as a helper process dies. On SIGTERM
// it prints a line, and then writes `NAME.saved` with the number of signals that it has had.
import { spawn } from "node:child_process";
import { writeFileSync, writeSync } from "node:fs";

const [name, daemon] = process.argv.slice(2);
const server = 'child_process.spawn("sleep", ["300"]).on("exit", () => process.exit(1))';
const helpers = [
  spawn("sleep", ["300"]),
  spawn("sh", ["-c", "sleep 300; exit"]),
  spawn(process.execPath, ["-e", server]),
];
for (const helper of helpers) helper.on("exit", () => process.exit(1));
let signals = 0;
process.on("SIGTERM", () => {
  if (++signals > 1) return;
  setTimeout(() => {
    writeSync(1, "saving\n");
    if (daemon) process.kill(Number(daemon), 0);
    writeFileSync(`${name}.saved`, `${signals}`);
    process.exit();
  }, 1500);
});
setTimeout(() => writeFileSync(`${name}.up`, "1"), 500);
