import { isPlainObject } from "../../../protocol/plain-object.js";

const namedLists = new Set(["containers", "initContainers", "volumes", "replicatedJobs"]);

/**
 * Applies patches in order, like a strategic merge patch: mappings are merged by key, and lists of
 * named items by name. Other values are replaced, except by undefined. The caller is responsible
 * for the types of the patched fields.
 */
export function patch<Value extends object>(base: Value, ...patches: readonly unknown[]): Value {
  return patches.reduce((merged, added) => merge(merged, added), base) as Value;
}

function merge(base: unknown, added: unknown, field = ""): unknown {
  if (namedLists.has(field) && isList(base) && isList(added)) {
    return [
      ...base.map((item) =>
        merge(
          item,
          added.find(({ name }) => name === item.name),
        ),
      ),
      ...added.filter((item) => !base.some(({ name }) => name === item.name)),
    ];
  }
  if (!isPlainObject(added)) return added ?? base;
  const fields = new Map(isPlainObject(base) ? Object.entries(base) : []);
  for (const [key, value] of Object.entries(added)) {
    if (value !== undefined) fields.set(key, merge(fields.get(key), value, key));
  }
  return Object.fromEntries(fields);
}

function isList(value: unknown): value is readonly { readonly name?: unknown }[] {
  return Array.isArray(value) && value.every(isPlainObject);
}
