declare module 'lz4js' {
  /** Returns one LZ4 frame with a 7-byte header and no checksums. */
  export function compress(bytes: Uint8Array): Uint8Array;
  /** Decompresses one block into `target` at `targetIndex` and returns the index after it. */
  export function decompressBlock(
    source: Uint8Array,
    target: Uint8Array,
    sourceIndex: number,
    sourceLength: number,
    targetIndex: number,
  ): number;
}

declare module 'lz4js/xxh32.js' {
  /** Returns the unsigned xxHash32 of `length` bytes from `index`. */
  export function hash(seed: number, bytes: Uint8Array, index: number, length: number): number;
}
