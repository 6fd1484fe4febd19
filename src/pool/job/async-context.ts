/** Runs a function with the `AsyncLocalStorage` values of an earlier moment. */
export interface AsyncContext {
  runInAsyncScope(callback: () => void): void;
}

/** Node's `async_hooks`. It is not imported, so that the pool also loads in a browser. */
const hooks = globalThis.process?.getBuiltinModule?.("node:async_hooks");

/** Runs functions in the context of their caller. */
export const noAsyncContext: AsyncContext = { runInAsyncScope: (callback) => callback() };

/** The caller's context. Without it, a job would inherit that of the job that freed its machine. */
export function captureAsyncContext(): AsyncContext {
  return hooks === undefined ? noAsyncContext : new hooks.AsyncResource("ganger.job");
}
