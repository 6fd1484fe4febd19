import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import type { Json } from "./api.js";
import { create, remove } from "./apply.js";
import type { Bed } from "./start-bed.js";

/** Lets `allows` delay or deny each binding, until the returned function is called. */
export async function interceptBindings(
  bed: Bed,
  allows: (podName: string) => Promise<boolean>,
): Promise<() => Promise<void>> {
  // The API server's own certificate is valid for the loopback address.
  const [cert, key] = ["crt", "key"].map((type) =>
    readFileSync(join(bed.folder, `certificates/apiserver.${type}`)),
  );
  const server = createServer({ cert, key }, async (incoming, outgoing) => {
    const { request, ...review }: Json = await json(incoming);
    const response = { uid: request.uid, allowed: await allows(request.name) };
    outgoing
      .setHeader("content-type", "application/json")
      .end(JSON.stringify({ ...review, response }));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const webhook = {
    name: "bindings.example.com",
    admissionReviewVersions: ["v1"],
    sideEffects: "None",
    clientConfig: { url: `https://127.0.0.1:${port}`, caBundle: cert.toString("base64") },
    rules: [
      { apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["pods/binding"] },
    ],
  };
  const configuration = {
    apiVersion: "admissionregistration.k8s.io/v1",
    kind: "ValidatingWebhookConfiguration",
    metadata: { name: "bindings" },
    webhooks: [webhook],
  };
  await create(bed, configuration);
  return async () => {
    await remove(bed, configuration);
    server.close().closeAllConnections();
  };
}
