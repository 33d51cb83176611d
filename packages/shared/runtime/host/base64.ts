/**
 * Gives Node 24 the standard `Uint8Array.prototype.toBase64`, which the protobuf library uses for JSON if it exists when the library
 * loads. Its own encoder appends one character at a time, which takes over 40 bytes of heap for each byte of a large record.
 *
 * Only a server's entry point may import this, and before anything else. The package lists this file in `sideEffects`, or a bundler would drop it.
 */
interface Base64Options {
  readonly alphabet?: 'base64' | 'base64url';
  readonly omitPadding?: boolean;
}

function toBase64(this: Uint8Array, { alphabet = 'base64', omitPadding = false }: Base64Options = {}): string {
  const text = Buffer.from(this.buffer, this.byteOffset, this.byteLength).toString(alphabet);
  if (omitPadding) return text.slice(0, Math.ceil((4 * this.byteLength) / 3));
  return text.padEnd(4 * Math.ceil(this.byteLength / 3), '=');
}

if (!('toBase64' in Uint8Array.prototype)) {
  Object.defineProperty(Uint8Array.prototype, 'toBase64', { value: toBase64, writable: true, configurable: true });
}
