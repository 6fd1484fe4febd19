import { join, resolve } from "node:path";
import { build } from "vite";

const root = resolve(import.meta.dirname, "..", "..");

/** A report without data, or the playground, as `npm run build` makes it. */
export async function pageTemplate(mode: "report" | "playground" = "report"): Promise<string> {
  const built = await build({
    configFile: join(root, ".ci/vite.config.mjs"),
    mode,
    build: { write: false },
  });
  const files = [built].flat().flatMap((each) => ("output" in each ? each.output : []));
  const [file, ...others] = files;
  if (file?.type !== "asset" || others.length > 0) throw new Error("not one page");
  return String(file.source);
}
