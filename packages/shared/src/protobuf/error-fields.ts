/** Finds the numbers that `writeError` needs among a message's generated field numbers. */
import type { ErrorFields } from './common-fields.ts';

interface MessageFields {
  readonly errorCode: number;
  readonly errorMessage: number;
  readonly retriable?: number;
  readonly retryAfter?: number;
}

/** Leaves out `leader_hint`, which only brokers set. */
export function errorFieldsOf({ errorCode, errorMessage, retriable, retryAfter }: MessageFields): ErrorFields {
  return {
    code: errorCode,
    message: errorMessage,
    ...(retriable !== undefined && { retriable }),
    ...(retryAfter !== undefined && { retryAfter }),
  };
}

export function brokerErrorFieldsOf(fields: MessageFields & { readonly leaderHint: number }): ErrorFields {
  return { ...errorFieldsOf(fields), hint: fields.leaderHint };
}
