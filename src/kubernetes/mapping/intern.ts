const maxCached = 10_000;

/**
 * Returns a function that maps equal JSON values to one shared object. The pods of a workload have
 * the same requests and constraints, so this saves much of the memory of a large cluster.
 */
export function interner<Value>(): (value: Value) => Value {
  const cache = new Map<string, Value>();
  return (value) => {
    const key = JSON.stringify(value);
    const cached = cache.get(key);
    if (cached !== undefined) return cached;
    if (cache.size >= maxCached) cache.clear();
    cache.set(key, value);
    return value;
  };
}
