/** Returns one character for each byte, so that bytes can be the key of a map. */
export function toLatin1(bytes: Uint8Array): string {
  const step = 8192;
  if (bytes.length <= step) return Reflect.apply(String.fromCharCode, undefined, bytes);
  let text = '';
  for (let at = 0; at < bytes.length; at += step) text += toLatin1(bytes.subarray(at, at + step));
  return text;
}
