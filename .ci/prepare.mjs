// npm runs this before packing, when installing from a git URL, and after `npm install` in a checkout.
// `npm ci --omit=dev` installs no compiler, so it leaves dist as it is.
import { existsSync } from "node:fs";

const hasCompiler = existsSync(new URL("../node_modules/typescript-7", import.meta.url));
const isPacking = ["pack", "publish"].includes(process.env.npm_command);
if (hasCompiler || isPacking) await import("./build.mjs");
