/** Returns one character for each byte, so that bytes can be the key of a map. */
export function toLatin1(bytes: Uint8Array): string {
  const step = 8192;
  if (bytes.length <= step) return Reflect.apply(String.fromCharCode, undefined, bytes);
  let text = '';
  for (let at = 0; at < bytes.length; at += step) text += toLatin1(bytes.subarray(at, at + step));
  return text;
}

export function fromLatin1(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at);
  return bytes;
}
