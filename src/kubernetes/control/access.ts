import http from "node:http";
import https from "node:https";

/**
 * What is used of a `KubeConfig` of `@kubernetes/client-node`: where the API server is, and who we
 * are there. Programs that do without that package need not have its types.
 */
export interface ClusterConfig {
  getCurrentCluster(): { readonly server: string; readonly proxyUrl?: string } | null;
  /** Adds certificates, a token or whatever else signs us in. */
  applyToHTTPSOptions(options: https.RequestOptions): Promise<void>;
}

/** Everything that a request to the API server needs besides its own path and body. */
export interface Access {
  /** Where it is; what follows begins with a slash. */
  readonly server: string;
  /** Who asks. */
  readonly headers: Readonly<Record<string, string>>;
  /** Keeps its connections. */
  readonly agent: http.Agent;
}

/** How long a token is used before the configuration is asked again: service accounts' rotate. */
const freshMs = 10_000;
/** The server hangs up on a connection that was idle for 90 s; a request must not meet that. */
const idleMs = 60_000;

/** Who we are to the API server a configuration names, and the connections to it. */
export class AccessCache {
  private current: Promise<Access> | null = null;
  private askedAt = Number.NEGATIVE_INFINITY;
  private agent: http.Agent | null = null;
  /** What the connections were made with. */
  private identity = "";

  /**
   * @param config  a file, the pod's own service account, or anything else that it can read
   * @param connections  how many there may be at once
   */
  constructor(
    private readonly config: ClusterConfig,
    private readonly connections: number,
  ) {}

  /** Access with a token that is good now, as far as can be known. */
  async get(): Promise<Access> {
    if (this.current === null || performance.now() - this.askedAt > freshMs) {
      this.askedAt = performance.now();
      this.current = this.ask();
    }
    try {
      return await this.current;
    } catch (fault) {
      this.forget();
      throw fault;
    }
  }

  /** Has the configuration asked anew next time: the server did not take what it said. */
  forget(): void {
    this.current = null;
  }

  /** Closes every connection. */
  close(): void {
    this.agent?.destroy();
  }

  private async ask(): Promise<Access> {
    const server = this.config.getCurrentCluster()?.server;
    if (server === undefined) throw new Error("the kubeconfig names no cluster");
    const options: https.RequestOptions = {};
    await this.config.applyToHTTPSOptions(options);
    const headers = headersOf(options);
    return { server: server.replace(/\/$/, ""), headers, agent: this.agentFor(options) };
  }

  /** One agent as long as certificates stay the same; the library would make one per request. */
  private agentFor(options: https.RequestOptions): http.Agent {
    const { ca, cert, key, rejectUnauthorized, servername } = options;
    const identity = JSON.stringify([ca, cert, key, rejectUnauthorized, servername].map(String));
    if (this.agent !== null && identity === this.identity) return this.agent;
    this.identity = identity;
    this.agent = this.makeAgent(options);
    return this.agent;
  }

  private makeAgent(options: https.RequestOptions): http.Agent {
    const cluster = this.config.getCurrentCluster();
    if (cluster?.proxyUrl && options.agent instanceof http.Agent) return options.agent;
    const keep = { keepAlive: true, timeout: idleMs, maxSockets: this.connections };
    if (cluster?.server.startsWith("http:")) return new http.Agent(keep);
    const { ca, cert, key, rejectUnauthorized = true, servername } = options;
    return new https.Agent({ ...keep, ca, cert, key, rejectUnauthorized, servername });
  }
}

function headersOf(options: https.RequestOptions): Record<string, string> {
  const headers: Record<string, string> = {};
  for (const [name, value] of Object.entries(options.headers ?? {})) {
    if (value !== undefined) headers[name] = String(value);
  }
  if (options.auth) {
    headers["Authorization"] = `Basic ${Buffer.from(options.auth).toString("base64")}`;
  }
  return headers;
}
