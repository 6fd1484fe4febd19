// Generates the plain manifests in docs/kubernetes from the Helm chart. With --check, it only
// reports those that are out of date.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

process.chdir(fileURLToPath(new URL("../docs/kubernetes", import.meta.url)));
const header = "# Generated from the Helm chart by `npm run manifests`.\n";
const options = ["--namespace=ganger", "--set=createNamespace=true", "--kube-version=1.36.0"];

const policies = ["queue-policy", "route-policy", "tenant-policy", "user-info-policy"];

for (const name of ["access", "autoscaling", "deployment", "disruption-budget", ...policies]) {
  const file = `${name}.yaml`;
  const args = ["template", "ganger", "chart", ...options, `--show-only=templates/${file}`];
  if (name === "autoscaling") args.push("--set=autoscaling.enabled=true");
  const documents = execFileSync("helm", args, { encoding: "utf8" })
    .split(/^---\n# Source: .*\n/m)
    .map((document) => document.trim())
    .filter(Boolean);
  const text = `${header}${documents.join("\n---\n")}\n`;
  if (!process.argv.includes("--check")) writeFileSync(file, text);
  else if (readFileSync(file, "utf8") !== text) {
    console.error(`docs/kubernetes/${file} is out of date. Run: npm run manifests`);
    process.exitCode = 1;
  }
}
