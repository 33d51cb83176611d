/** Remembers the results of `compute` for the last `size` new keys. */
export function cached<Value>(size: number, compute: (key: string) => Value): (key: string) => Value {
  const values = new Map<string, Value>();
  return (key) => {
    let value = values.get(key);
    if (value === undefined) {
      value = compute(key);
      if (values.size === size) values.delete(values.keys().next().value as string);
      values.set(key, value);
    }
    return value;
  };
}
