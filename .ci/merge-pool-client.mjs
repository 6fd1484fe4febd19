// A client of `ganger pool` uses a few functions from each of many modules, and resolving those
// would cost more than the rest of the command. So its entry modules get a copy of what they use.
// Classes are copied too: `instanceof` does not hold for an object from a lazily imported module.
import { join, resolve } from "node:path";
import { build } from "rolldown";

/** The command has loaded these already. */
const shared = ["io", "options", "parse-options"];

/** Inlines the static imports of the pool's command in the compiler's output. `dist` is a real path. */
export async function mergePoolClient(dist) {
  const keepImports = {
    name: "keep-imports",
    resolveId(path, importer, { kind }) {
      if (importer === undefined) return null;
      if (!path.startsWith(".")) return { id: path, external: true };
      const id = resolve(importer, "..", path);
      const isShared = shared.some((name) => id === join(dist, "cli", `${name}.js`));
      return isShared || kind === "dynamic-import" ? { id, external: "relative" } : null;
    },
  };
  for (const name of ["main", "client", "database-channel"]) {
    const file = join(dist, "cli", "pool", `${name}.js`);
    await build({
      input: file,
      platform: "node",
      plugins: [keepImports],
      treeshake: { moduleSideEffects: false },
      checks: { pluginTimings: false },
      output: { file, comments: false },
    });
  }
}
