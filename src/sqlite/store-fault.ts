import { StoreFault } from "../host/store-fault.js";

export { StoreFault };

/** The same fault as a line for people, where SQLite says what it is. */
export function explainFault(path: string, fault: unknown): unknown {
  if (fault instanceof SyntaxError) return new StoreFault(`${path} is damaged`);
  const code = fault instanceof Error && "code" in fault ? String(fault.code) : "";
  if (code === "SQLITE_NOTADB") return new StoreFault(`${path} is no store of ganger`);
  if (code.startsWith("SQLITE_CORRUPT")) return new StoreFault(`${path} is damaged`);
  if (code.startsWith("SQLITE_CANTOPEN")) {
    return new StoreFault(`cannot open ${path}: it is missing, or access is not allowed`);
  }
  if (code === "SQLITE_READONLY_DIRECTORY") {
    return new StoreFault(
      `cannot open ${path}: a store can only be read in a folder that one may write to; copy it`,
    );
  }
  if (code.startsWith("SQLITE_READONLY")) {
    return new StoreFault(`cannot open ${path}: writing to it is not allowed`);
  }
  return fault;
}
