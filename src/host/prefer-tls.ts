import type pg from "pg";

/** Like psql, a connection without a stated `sslmode` encrypts, but accepts any certificate. */
const unverified = { rejectUnauthorized: false };

/**
 * Matches the code and message of an error if the server has no TLS, the handshake fails, or the
 * `pg_hba.conf` of PostgreSQL (28000) or of PgBouncer admits only clear text. libpq also falls back
 * after a wrong password or on a full server, which would expose secrets without need.
 */
const tlsRefusal = /^28000|support SSL|SSL routines|login rejected|no authentication method/;

/**
 * Returns a class of PostgreSQL clients that connect as with libpq's default, `sslmode=prefer`:
 * with TLS if the server admits it, and otherwise in clear text. The package `pg` has no such mode.
 * Each connection decides anew, because the server may have been restarted with other settings. A
 * mode that the URL, `PGSSLMODE` or `pg.defaults` states is left to `pg`.
 */
export function preferTls(library: Pick<typeof pg, "Client" | "defaults">): typeof pg.Client {
  if (process.env["PGSSLMODE"] || library.defaults.ssl) return library.Client;
  return class extends library.Client {
    readonly #config: pg.ClientConfig;

    constructor(config: pg.ClientConfig) {
      // The settings of the URL override this one.
      super({ ...config, ssl: unverified });
      this.#config = config;
      // A pool adds its listener only in the callback, and an earlier error would end the process.
      this.on("error", () => undefined);
    }

    /** A pool passes a callback, and ignores the result. */
    override connect(callback?: CallableFunction): Promise<pg.Client> {
      const connected = super.connect().catch((error) => this.connectInClearText(error));
      const finish = (error: Error | null): unknown => callback?.(error, this);
      if (callback) connected.then(() => finish(null), finish);
      return connected;
    }

    private connectInClearText(error: NodeJS.ErrnoException): Promise<pg.Client> {
      const isStated = (this.ssl as unknown) !== unverified;
      if (isStated || !tlsRefusal.test(`${error.code} ${error.message}`)) throw error;
      // A pool holds on to this client, but `pg` lets it connect only once. So it is reset.
      this.connection.removeAllListeners().on("error", () => undefined);
      this.connection.stream.destroy();
      const { connection } = new library.Client({ ...this.#config, ssl: false });
      Object.assign(this, { connection, ssl: false, _connecting: false, _connectionError: false });
      return super.connect();
    }
  } as typeof pg.Client;
}
