/** A response that many calls may send. Its bytes are prepared once for each format in which a call sends it. */
export abstract class SharedResponse {
  #frames: Map<object, unknown> | undefined;

  /** About the length of `pieces`, which a call in JSON never has to encode. */
  abstract readonly size: number;

  /** The records that it keeps in memory until it is encoded. */
  abstract readonly sources: readonly Uint8Array[];

  /** In protobuf. */
  abstract readonly pieces: readonly Uint8Array[];

  /** It must mean the same as what the protobuf library would write. */
  abstract json(): readonly Uint8Array[];

  /** Transports call this when they have sent a response. Nobody reuses this one's memory. */
  release(): void {}

  /** Returns what `encode` has returned for this format. */
  frameIn<Frame>(format: object, encode: () => Frame): Frame {
    this.#frames ??= new Map();
    const known = this.#frames.get(format) as Frame | undefined;
    if (known !== undefined) return known;
    const frame = encode();
    this.#frames.set(format, frame);
    return frame;
  }
}
