import { KubeConfig } from "@kubernetes/client-node";
import { expect, test } from "vitest";
import { AccessCache } from "../../../src/kubernetes/control/access.js";
import { Folder } from "../../support/folder.js";

const folder = new Folder();

test.each(["http", "socks5"])(
  "a renewed certificate is used behind a proxy with %s",
  async (scheme) => {
    const config = new KubeConfig();
    config.loadFromClusterAndUser(
      {
        name: "lab",
        server: "https://127.0.0.1:1",
        proxyUrl: `${scheme}://127.0.0.1:2`,
        skipTLSVerify: false,
      },
      { name: "ganger", certFile: `${folder.path}/client.crt` },
    );
    const cache = new AccessCache(config, 1);
    for (const certificate of ["first", "renewed"]) {
      folder.file("client.crt", certificate);
      const access = await cache.get();
      expect(String(access.agent.options.cert)).toBe(certificate);
      cache.forget(access);
    }
  },
);
