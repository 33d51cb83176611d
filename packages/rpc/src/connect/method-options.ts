/** Decides how Connect reads and writes a method's messages, for the library and for the fast path alike. */
import type { DescMethod, JsonReadOptions, JsonWriteOptions } from '@bufbuild/protobuf';
import type { LaneLimits } from '../call/environment.ts';
import { checkJson } from './json-check.ts';

export interface MethodOptions extends Pick<LaneLimits, 'readMaxBytes' | 'writeMaxBytes'> {
  readonly requireConnectProtocolHeader: boolean;
  readonly jsonOptions: Partial<JsonReadOptions & JsonWriteOptions & { textDecoder: typeof strictUtf8 }>;
}

/** The library's own decoder would silently replace the bytes of another encoding. */
const strictUtf8: { decode(bytes?: Uint8Array): string } = new TextDecoder('utf-8', { fatal: true });
const lenientUtf8: typeof strictUtf8 = new TextDecoder();
/** In JSON, a control character takes 6 times its size in protobuf, and an empty header 12 times. */
const jsonGrowthMax = 12;
/** The library refuses a higher limit. */
const connectBytesMax = 0xffff_ffff;

/** Whether the method is meant to be called with any HTTP client, without generated code. */
export function isForPlainHttp(method: DescMethod): boolean {
  return method.parent.typeName === 'fleetmq.v1.MessageService';
}

export function defaultOptions({ readMaxBytes, writeMaxBytes }: LaneLimits): MethodOptions {
  // People write JSON by hand, and a misspelled field must not silently get its default.
  const jsonOptions = { ignoreUnknownFields: false };
  return { readMaxBytes, writeMaxBytes, requireConnectProtocolHeader: true, jsonOptions };
}

/** Returns the options in which a method differs from the defaults. */
export function ownOptionsOf(method: DescMethod, limits: LaneLimits): Partial<MethodOptions> {
  if (!isForPlainHttp(method))
    return { jsonOptions: { ignoreUnknownFields: false, textDecoder: checkingDecoder(method) } };
  return {
    readMaxBytes: limits.readMaxBytes,
    // A record that is too large only as JSON would block its consumer forever.
    writeMaxBytes: Math.min(jsonGrowthMax * limits.writeMaxBytes, connectBytesMax),
    // A browser still needs a preflight, for every content type that Connect accepts.
    requireConnectProtocolHeader: false,
    jsonOptions: {
      ignoreUnknownFields: false,
      alwaysEmitImplicit: true,
      textDecoder: checkingDecoder(method),
    },
  };
}

export function utf8Of(method: DescMethod): typeof strictUtf8 {
  return isForPlainHttp(method) ? strictUtf8 : lenientUtf8;
}

/** The decoder is the library's only hook that sees a request's JSON text. */
function checkingDecoder(method: DescMethod): typeof strictUtf8 {
  return {
    decode(bytes) {
      const text = utf8Of(method).decode(bytes);
      checkJson(method.input, text);
      return text;
    },
  };
}
