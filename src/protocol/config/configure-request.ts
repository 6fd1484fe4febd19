import type { Configure } from "../../core/contract/input.js";
import { decodeConfig } from "./decode-config.js";
import { decodeConfigFile } from "./decode-file.js";
import type { ConfigIssue } from "./issue.js";
import { refuseEmpty } from "./missing-partition.js";

/**
 * Builds a `configure` request from a queues.yaml: its text, a ConfigMap that contains it, or the
 * equivalent object. Never throws. An invalid file also becomes a request, which the core rejects
 * with the first error, and so does a file without partitions, which would stop every application.
 * Use `decodeConfig` to get all errors and warnings.
 */
export function configureRequest(source: string | object): Configure {
  const decoded = typeof source === "string" ? decodeConfigFile(source) : decodeConfig(source);
  if (!decoded.ok) return Object.freeze({ kind: "configure", refused: faultOf(decoded.issues) });
  const { config, checksum } = decoded;
  const refused = refuseEmpty(config);
  if (refused !== undefined) return Object.freeze({ kind: "configure", refused });
  return Object.freeze({ kind: "configure", config, checksum });
}

function faultOf([first]: readonly ConfigIssue[]) {
  const { code = "CFG_YAML", path = "", message = "", line, column } = first ?? {};
  const where = line === undefined ? "" : ` (line ${line}, column ${column})`;
  return Object.freeze({ code, path, message: `${message}${where}` } as const);
}
