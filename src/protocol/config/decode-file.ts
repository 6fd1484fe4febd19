import { type Embedded, listEmbedded } from "./config-map.js";
import { type DecodedConfig, decodeConfig } from "./decode-config.js";
import type { Position } from "./issue.js";

/**
 * Reads a file with a queues.yaml, or with a Kubernetes ConfigMap that holds one as
 * `data: queues.yaml`. Of several, it prefers `yunikorn-configs`, and otherwise takes the first.
 * Lines and columns are those of the file. Never throws.
 */
export function decodeConfigFile(text: string): DecodedConfig {
  const [embedded] = listEmbedded(text);
  return embedded === undefined ? decodeConfig(text) : decodeEmbedded(embedded);
}

/** Like `decodeConfigFile`, for each ConfigMap of the file that a scheduler could use. */
export function decodeEveryConfig(text: string): readonly DecodedConfig[] {
  const all = listEmbedded(text);
  return all.length === 0 ? [decodeConfig(text)] : all.map(decodeEmbedded);
}

function decodeEmbedded(embedded: Embedded): DecodedConfig {
  if (embedded.text === undefined) return { ok: false, issues: embedded.issues };

  const { positionOf } = embedded;
  const moved = <Found extends Partial<Position>>(found: Found): Found => {
    const { line = 1, column = 1 } = found;
    return { ...found, ...positionOf({ line, column }) };
  };
  const decoded = decodeConfig(embedded.text);
  return decoded.ok
    ? { ...decoded, warnings: decoded.warnings.map(moved) }
    : { ok: false, issues: decoded.issues.map(moved) };
}
