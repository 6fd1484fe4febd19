import type { Plugin } from "vitest/config";

/** Runs inside each module, so it can use only its argument. */
function replaceGetters(exports: object): void {
  for (const [name, value] of Object.entries(exports)) {
    // In a cycle of imports, a re-export may have no value yet.
    if (value !== undefined) Object.defineProperty(exports, name, { value, writable: true });
  }
  // V8 gives a hash table a fixed layout once a property is read through it as a prototype.
  const heir = Object.create(exports);
  for (const _ in heir) break;
}

/**
 * Vite turns each use of an import into a look-up in a hash table and the call of a getter, which V8
 * cannot inline. This makes the exports plain properties once their module has run. `vi.spyOn` still
 * works; a module with `export let` keeps its getters.
 */
export const plainExports: Plugin = {
  name: "plain-exports",
  transform(code, id) {
    if (!id.endsWith(".ts") || /^export let /m.test(code)) return;
    return { code: `${code}\n;(${replaceGetters})(__vite_ssr_exports__);`, map: null };
  },
};
