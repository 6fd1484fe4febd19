// The child process of bench.mjs: `run-case.mjs JSON --dist DIR` runs one part of a case and prints
// its figures as JSON. A figure is `{ name, value, unit, stopped? }`.
import { argv } from "node:process";
import { startBudget } from "./measure.mjs";

const { file, run, args, cpuSeconds } = JSON.parse(argv[2]);
const module = await import(new URL(file, import.meta.url));
startBudget(cpuSeconds);
console.log(JSON.stringify(module[run](args)));
