/**
 * The timeouts and the response memory limit of a client listener, which brokers and gateways share under `limits`.
 * `ListenerLimits`, `LaneLimits` and `AnswerMemory` describe how they are enforced.
 */

import { setting } from '@fleetmq/shared/node';
import type { LaneLimits } from '../call/environment.ts';
import type { ListenerLimits } from './rpc-server-limits.ts';

/** Spread these into a schema's `limits` section. */
export const listenerSettings = {
  'first-bytes-ms': setting
    .duration({ default: '10s', min: '100ms', max: '1h' })
    .describe(
      "Timeout for a new connection's first bytes, TLS handshake, and HTTP/1.1 headers or first SETTINGS frame.",
    ),
  'idle-ms': setting
    .duration({ default: '5min', min: '1s', max: '1h' })
    .describe('A connection with no calls is closed after this long, as is one whose headers never end.'),
  'request-ms': setting
    .duration({ default: '30s', min: '100ms', max: '1h' })
    .describe("Timeout for receiving a single-message request, regardless of the call's deadline."),
  'flush-ms': setting
    .duration({ default: '30s', min: '100ms', max: '1h' })
    .describe("Timeout for sending the end of a response, regardless of the call's deadline."),
  'stall-ms': setting
    .duration({ default: '60s', min: '1s', max: '1h' })
    .describe('A stream is reset if its client reads nothing for this long.'),
  'answer-bytes': setting
    .size({
      default: '64 MiB',
      shrinksTo: '16 MiB',
      holds: 'limits.fetch-bytes',
      min: '1 MiB',
      max: '4 GiB',
    })
    .describe('Memory for responses that clients have not read. Further reads fail with `LIMIT_EXCEEDED`.'),
  'answer-patience-ms': setting
    .duration({ default: '1s', min: '100ms', max: '1h' })
    .describe(
      'While `limits.answer-bytes` is over half full, a response unread for this long is dropped and its call is ' +
        'reset.',
    ),
};

type ListenerSettings = Readonly<Record<keyof typeof listenerSettings, number>>;

/** Converts the settings to the limits of an RPC server. */
export function listenerLimitsOf(
  settings: ListenerSettings,
): Pick<ListenerLimits & LaneLimits, 'firstBytesMs' | 'idleMs' | 'requestTimeoutMs' | 'flushMs' | 'stallMs'> {
  return {
    firstBytesMs: settings['first-bytes-ms'],
    idleMs: settings['idle-ms'],
    requestTimeoutMs: settings['request-ms'],
    flushMs: settings['flush-ms'],
    stallMs: settings['stall-ms'],
  };
}
