declare module 'snappyjs' {
  export function compress(bytes: Uint8Array): Uint8Array;
  /** Throws if the block declares a length above `maxLength`. */
  export function uncompress(bytes: Uint8Array, maxLength: number): Uint8Array;
}
