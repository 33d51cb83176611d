/**
 * The timeouts and the response memory of a client listener, which brokers and gateways share under `limits`.
 * `ListenerLimits`, `LaneLimits` and `MessageBudget` describe how they are enforced.
 */

import type { MessageBudget } from '@fleetmq/shared';
import { type MetricsRegistry, setting } from '@fleetmq/shared/node';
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
    .describe('A call that has ended is reset if its client reads nothing of the rest of its response for this long.'),
  'stall-ms': setting
    .duration({ default: '60s', min: '1s', max: '1h' })
    .describe('A call is reset if its client reads nothing for this long. It is no deadline for a whole response.'),
  'answer-bytes': setting
    .size({
      default: '64 MiB',
      shrinksTo: '16 MiB',
      holds: 'limits.fetch-bytes',
      min: '1 MiB',
      max: '4 GiB',
    })
    .describe(
      'Memory for responses that clients have not read. Further reads wait for it. Responses that cannot wait may use as much again, and those of slow clients twice as much on top, if the process can spare it.',
    ),
  'answer-patience-ms': setting
    .duration({ default: '5s', min: '100ms', max: '1h' })
    .describe(
      'When another call needs its memory and none is spare, a response of which nothing was read for this long is dropped, and its call is reset.',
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

/** Registers the metrics of unread responses. `prefix` is the process's metric prefix, such as `fleetmq_broker`. */
export function observeResponses(
  metrics: MetricsRegistry,
  prefix: string,
  budget: Pick<MessageBudget, 'bytes' | 'evictions'>,
): void {
  metrics.observed(
    { name: `${prefix}_answer_bytes`, help: 'Bytes of responses that clients have not read yet.' },
    () => budget.bytes,
  );
  metrics.observedCounter(
    { name: `${prefix}_answers_given_up`, help: 'Calls that were reset because the client did not read the response.' },
    () => budget.evictions,
  );
}
