import { tell, type View } from "../../ledger/view.js";
import type { ConfigFault } from "../../model/config-fault.js";

/** Emits `acceptedConfig`. */
export function emitAcceptedConfig(view: View, checksum: string | null): void {
  tell(view, { kind: "acceptedConfig", checksum });
}

/** Emits `rejectedConfig`, whose reason names the code, the path in the file and the error. */
export function emitRejectedConfig(view: View, { code, path, message }: ConfigFault): void {
  const reason = `${code}: ${path === "" ? "the configuration" : path}: ${message}`;
  tell(view, { kind: "rejectedConfig", code, path, reason });
}
