/** Caches the results of a pure function by the JSON of its argument. */
export function memoize<Input, Value>(
  compute: (input: Input) => Value,
  maxCached = 10_000,
): (input: Input) => Value {
  const cache = new Map<string, Value>();
  return (input) => {
    const key = JSON.stringify(input);
    const cached = cache.get(key);
    if (cached !== undefined) return cached;
    if (cache.size >= maxCached) cache.clear();
    const value = compute(input);
    cache.set(key, value);
    return value;
  };
}

/**
 * Returns a function that maps equal JSON values to one shared object. The pods of a workload have
 * the same labels and constraints, so this saves much of the memory of a large cluster.
 */
export function interner<Value>(): (value: Value) => Value {
  return memoize((value: Value) => value);
}
