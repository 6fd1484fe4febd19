import { join } from "node:path";
import { rolldown } from "rolldown";
import { parseAst } from "rolldown/parseAst";

/**
 * A copy of the core that counts its function calls and loop iterations, which are the same on any
 * machine. `workOf(act)` gives the count for one action.
 */
export async function loadCountedCore() {
  const src = JSON.stringify(join(import.meta.dirname, "../../src/index.ts"));
  const entry = {
    name: "entry",
    resolveId: (id) => (id === "entry" ? id : null),
    load: (id) => (id === "entry" ? `export { advance, createState } from ${src};` : null),
  };
  const bundle = await rolldown({ input: "entry", platform: "node", plugins: [entry] });
  const { output } = await bundle.generate({ format: "cjs", strict: true });
  await bundle.close();
  const [core, meter] = [{}, { count: 0 }];
  new Function("exports", "$meter", withCounters(output[0].code))(core, meter);
  const workOf = (act) => {
    meter.count = 0;
    act();
    return meter.count;
  };
  return { ...core, workOf };
}

function withCounters(code: string): string {
  const characters = code.split("");
  const visit = (node) => {
    for (const child of Object.values(node)) if (child instanceof Object) visit(child);
    if (!/Function|^For|While/.test(node.type ?? "")) return;
    const { start, end, type } = node.body;
    const isExpression = node.type.includes("Function") && type !== "BlockStatement";
    characters[start] =
      (isExpression ? "($meter.count++," : "{$meter.count++;") + characters[start];
    characters[end - 1] += isExpression ? ")" : "}";
  };
  visit(parseAst(code));
  return characters.join("");
}
