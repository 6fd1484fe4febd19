/** The exports of `@bufbuild/cel`. */
export type Cel = typeof import("@bufbuild/cel") & typeof import("@bufbuild/cel/ext");

/** Loads `@bufbuild/cel`, an optional peer dependency. Undefined if it is not installed. */
export function loadCel(): Cel | undefined {
  // Not an import, so that the simulator, which reads manifests, can be bundled for a browser.
  const require = globalThis.process
    ?.getBuiltinModule("node:module")
    .createRequire(import.meta.url);
  try {
    return require && { ...require("@bufbuild/cel"), ...require("@bufbuild/cel/ext") };
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "MODULE_NOT_FOUND")
      return undefined;
    throw error;
  }
}
