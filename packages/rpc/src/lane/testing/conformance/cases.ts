/** The format of a conformance case: the request, the response that gRPC requires, and where Connect differs. */
import { constants } from 'node:http2';
import type { ErrorName } from '@fleetmq/shared';
import { frame } from '../lane.ts';
import { encodeRequest, type Script } from './service.ts';
import type { Outcome, Request, Step } from './wire.ts';

/** The expected outcome. Omitted fields default to those of a successful call with a gRPC response. */
export type Expectation = Partial<Omit<Outcome, 'text'>> & { readonly text?: string | RegExp };

export interface WireCase extends Request {
  readonly name: string;
  readonly expect: Expectation;
  /** Connect's response, if it differs in a way that gRPC clients tolerate, and the reason. */
  readonly connect?: { readonly expect: Expectation; readonly why: string };
  /** The handler must be notified that its call has ended. */
  readonly abortsHandler?: true;
}

/** A request message in its frame. */
export function asking(script: Script | string): Buffer {
  return frame(encodeRequest(typeof script === 'string' ? script : JSON.stringify(script)));
}

/** Steps that send these DATA frames and end the request. */
export function sends(...chunks: readonly Uint8Array[]): Step[] {
  return [...chunks.map((send) => ({ send })), { end: true }];
}

export const cancel: Step = { reset: constants.NGHTTP2_CANCEL };

export function ok(...messages: readonly string[]): Expectation {
  return { messages };
}

/** Expects an error from the handler. The ErrorResponse must arrive from either server. */
export function fails(status: number, detail: ErrorName, text: string, messages: readonly string[] = []): Expectation {
  return { status, detail, text, messages };
}

/** Expects the server itself to reject the call. */
export function refused(status: number, text: RegExp, messages: readonly string[] = []): Expectation {
  return { status, text, messages };
}

/** Expects the call to end before its request does, and the server to ask the client to stop sending. */
export function early(expect: Expectation): Pick<WireCase, 'expect' | 'connect'> {
  const why = 'Connect answers, and leaves it to the caller to close a request that is still open';
  return { expect: { ...expect, reset: 'NO_ERROR' }, connect: { expect, why } };
}

/** Expects the server to reject an unknown message encoding. */
export function unknownEncoding(encoding: string): Pick<WireCase, 'expect'> {
  const expect = refused(12, new RegExp(`"${encoding}"`));
  return { expect: { ...expect, accepts: 'gzip' } };
}

/** Expects a plain HTTP response. */
export function plain(http: number): Expectation {
  return { http, type: 'other', status: -1 };
}
