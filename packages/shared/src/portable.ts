/**
 * Stands in for the built-ins that the oldest supported browsers lack (Safari 16.0, Chrome 105 and Firefox 104). It leaves a
 * page's globals unchanged. packages/client/tsconfig.browser.json and test/browser/old-browsers.test.ts reject a direct use of
 * such a built-in.
 */

/** The same as `PromiseWithResolvers`, which ES2022 lacks. */
export interface Deferred<Value> {
  promise: Promise<Value>;
  resolve: (value: Value | PromiseLike<Value>) => void;
  reject: (reason?: unknown) => void;
}

export function deferred<Value = void>(): Deferred<Value> {
  const result = {} as Deferred<Value>;
  result.promise = new Promise((resolve, reject) => {
    result.resolve = resolve;
    result.reject = reject;
  });
  return result;
}

/** With the `u` flag, a pair is one code point, so only a lone surrogate matches. */
const loneSurrogates = /\p{Surrogate}/gu;
/** The built-in is much faster, and producers check every string. */
const hasBuiltIn = 'isWellFormed' in String.prototype;

export function isWellFormed(text: string): boolean {
  return hasBuiltIn ? (text as string & { isWellFormed(): boolean }).isWellFormed() : text.search(loneSurrogates) < 0;
}

export function toWellFormed(text: string): string {
  return text.replace(loneSurrogates, '\ufffd');
}

/** Returns one character for each byte, so that bytes can be the key of a map. Browsers lack Buffer's `latin1`. */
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

/** Browsers may lack this method, so only code that servers alone call may cast a buffer to this type. */
export type Detachable = ArrayBuffer & { transfer(length: number): ArrayBuffer };
