import { gunzipSync } from "node:zlib";
import { decodeText } from "../../protocol/decode-text.js";
import type { ObjectMeta, Texts } from "../objects/parsing/object-meta.js";

/** A ConfigMap as raw JSON. */
export interface ConfigMapObject {
  readonly metadata?: ObjectMeta;
  readonly data?: Texts;
  readonly binaryData?: Texts;
}

const maxOutputLength = 32 * 1024 * 1024;

/** The queues.yaml in a ConfigMap, if any. As in YuniKorn, a compressed one takes precedence. */
export function findQueueFile({ data, binaryData }: ConfigMapObject): string | Error | undefined {
  const compressed = binaryData?.["queues.yaml.gz"];
  if (compressed === undefined) return data?.["queues.yaml"];
  try {
    const bytes = gunzipSync(Buffer.from(compressed, "base64"), { maxOutputLength });
    return decodeText(bytes);
  } catch (error) {
    return new Error(
      `queues.yaml.gz cannot be read: ${error instanceof Error ? error.message : error}`,
    );
  }
}
