import type { IncomingMessage, ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { type Api, ApiError, connect } from "../../../src/kubernetes/control/api.js";
import { type FakeServer, startFake } from "./fake-server.js";

const open: { server: FakeServer; api: Api }[] = [];

afterEach(async () => {
  for (const { server, api } of open.splice(0)) {
    api.close();
    await server.stop();
  }
});

async function start(
  answer: (request: IncomingMessage, response: ServerResponse) => void,
  user: object = {},
  connections = 4,
) {
  const server = await startFake(answer, user);
  const api = connect(server.config, connections);
  open.push({ server, api });
  return { server, api };
}

function refuse(response: ServerResponse, status: number, message: string): void {
  response.writeHead(status).end(JSON.stringify({ kind: "Status", message, code: status }));
}

describe("requests to the API server", () => {
  test.each(["POST", "PUT", "PATCH", "DELETE"] as const)("%s brings its body", async (method) => {
    const { api } = await start(
      async (request, response) => {
        const { headers, url } = request;
        const sent = { type: headers["content-type"], url, who: headers.authorization };
        response.end(
          JSON.stringify({ ...sent, body: await text(request), method: request.method }),
        );
      },
      { token: "t-1" },
    );
    const contentType = "application/merge-patch+json";
    const answer = await api.request(method, "/api/v1/x?dryRun=All", { ä: 1 }, { contentType });
    const url = "/api/v1/x?dryRun=All";
    expect(answer).toEqual({ body: '{"ä":1}', method, type: contentType, url, who: "Bearer t-1" });
  });

  test("the server's URL may have a path and a password, and a query may have spaces", async () => {
    const { api, server } = await start(({ url, headers }, response) => {
      response.end(JSON.stringify([url, headers.host, headers.authorization]));
    });
    const cluster = server.config.getCurrentCluster();
    const { host } = new URL(cluster.server);
    cluster.server = `http://ada:secret@${host}/clusters/1/`;
    expect(await api.request("GET", "/pods?labelSelector=a in (ä)&continue=%2F")).toEqual([
      "/clusters/1/pods?labelSelector=a%20in%20(%C3%A4)&continue=%2F",
      host,
      `Basic ${btoa("ada:secret")}`,
    ]);
  });

  test("an error has the status and the server's message", async () => {
    const { api } = await start((_, response) => refuse(response, 409, "pod p is already bound"));
    const asked = api.request("POST", "/binding", {});
    await expect(asked).rejects.toEqual(new ApiError(409, "pod p is already bound"));
    await expect(asked).rejects.toBeInstanceOf(ApiError);
    await expect(asked).rejects.toMatchObject({ status: 409, retryAfterMs: 0 });
  });

  test.each([
    ["a page from a proxy", "<h1>down</h1>", "<h1>down</h1>"],
    ["nothing", "", "503 Service Unavailable"],
  ])("a refusal may be %s", async (_, body, message) => {
    const { api } = await start((__, response) => {
      response.writeHead(503, { "Retry-After": "2" }).end(body);
    });
    const asked = api.request("GET", "/");
    await expect(asked).rejects.toMatchObject({ status: 503, message, retryAfterMs: 2000 });
  });

  test("no answer: the status is null", async () => {
    const { api } = await start((request) => request.destroy());
    await expect(api.request("GET", "/")).rejects.toMatchObject({ status: null });
  });

  test("a truncated response counts as no response", async () => {
    const { api } = await start((_, response) => {
      response.writeHead(200, { "Content-Length": "50" }).write('{"a":', () => response.destroy());
    });
    await expect(api.request("GET", "/")).rejects.toMatchObject({ status: null });
  });

  test("a request ends on timeout and on abort", async () => {
    const { api } = await start(() => {});
    const late = api.request("GET", "/", undefined, { timeoutMs: 20 });
    await expect(late).rejects.toMatchObject({ status: null, message: "no answer within 0.02 s" });
    const stop = new AbortController();
    const stopped = api.request("GET", "/", undefined, { signal: stop.signal });
    stop.abort();
    await expect(stopped).rejects.toMatchObject({ status: null });
  });

  test("keeps its connections, and never has more than it may", async () => {
    const { api, server } = await start((_, response) => response.end("{}"));
    const many = () => Promise.all(Array.from({ length: 50 }, () => api.request("GET", "/")));
    await many();
    await many();
    expect(server.connections()).toBe(4);
  });

  test("a rejected token is reloaded", async () => {
    const user = { token: "old" };
    const { api, server } = await start((request, response) => {
      if (request.headers.authorization === "Bearer new") response.end("{}");
      else refuse(response, 401, "Unauthorized");
    }, user);
    await expect(api.request("GET", "/")).rejects.toMatchObject({ status: 401 });
    Object.assign(server.config.getCurrentUser() ?? {}, { token: "new" });
    await expect(api.request("GET", "/")).resolves.toEqual({});
  });

  test("a streaming response is read as it arrives", async () => {
    const { api } = await start((_, response) => {
      response.write("one");
    });
    const response = await api.open("/watch");
    response.setEncoding("utf8");
    const [first] = await new Promise<string[]>((resolve) => {
      response.once("data", (chunk) => resolve([chunk]));
    });
    expect(first).toBe("one");
    response.destroy();
    await expect(api.open("/", { signal: AbortSignal.abort() })).rejects.toBeInstanceOf(ApiError);
  });
});

test("an answer that arrives while the event loop is blocked is no timeout", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const { api } = await start((_, response) => {
    response.end("{}");
    setImmediate(() => vi.advanceTimersByTime(5000));
  });
  expect(await api.request("GET", "/version", undefined, { timeoutMs: 4000 })).toEqual({});
});
