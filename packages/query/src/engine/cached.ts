import { LRUCache } from 'lru-cache';

/** Remembers the results of `compute` for the `size` most recently used keys. */
export function cached<Value extends object>(size: number, compute: (key: string) => Value): (key: string) => Value {
  const values = new LRUCache<string, Value>({ max: size });
  return (key) => {
    let value = values.get(key);
    if (value === undefined) {
      value = compute(key);
      values.set(key, value);
    }
    return value;
  };
}
