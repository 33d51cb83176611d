/** A map that evicts the entry that was set longest ago when it is full. */
export class BoundedMap<Value> extends Map<string, Value> {
  readonly #sizeMax: number;

  constructor(sizeMax: number) {
    super();
    this.#sizeMax = sizeMax;
  }

  override set(key: string, value: Value): this {
    this.delete(key);
    if (this.size >= this.#sizeMax) this.delete(this.keys().next().value as string);
    return super.set(key, value);
  }
}
