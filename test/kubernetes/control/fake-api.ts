import type { Api, Method } from "../../../src/kubernetes/control/api.js";

/** One request that a fake API was asked. */
export interface Asked {
  readonly method: Method;
  readonly path: string;
  readonly body: unknown;
}

/**
 * An API without a server: a function answers, or throws an `ApiError`. It notes what it is asked.
 */
export function fakeApi(
  answer: (asked: Asked) => unknown,
  open: Api["open"] = () => Promise.reject(new Error("nothing is watched here")),
): Api & { readonly asked: readonly Asked[] } {
  const asked: Asked[] = [];
  return {
    asked,
    request: async (method, path, body) => {
      const request = { method, path, body };
      asked.push(request);
      return JSON.parse(JSON.stringify((await answer(request)) ?? {}));
    },
    open,
    close: () => {},
  };
}
