/**
 * The small client for web pages: views, presence, sending, and jobs with their results and streams. It calls the gateway's
 * `fleetmq.v1.MessageService` with `fetch` and JSON. Use `@fleetmq/client/web` for groups, tables, transactions and administration.
 */
import { Page, type PageOptions } from './page/page.ts';
import { bytesSerde, jsonSerde, stringSerde } from './values/serde.ts';

/**
 * Connects to a gateway.
 *
 * @throws INVALID_CONFIG for an invalid or misspelled option.
 * @throws NOT_AVAILABLE if the gateway does not respond within `timeoutMs`, or CORS blocks the call.
 * @throws UNAUTHENTICATED if the cluster is secured and the token is missing or wrong.
 * @example
 * const token = async () => (await fetch('/api/token', { method: 'POST' })).text();
 * const page = await connect({ url: 'https://mq.example.com', auth: { token } });
 */
export function connect(options: PageOptions): Promise<Page> {
  return Page.connect(options);
}

/**
 * The built-in codecs `bytes`, `string` and `json()`, as in the other clients. For protobuf, pass your own object with
 * `encode` and `decode`.
 */
export const codec = { bytes: bytesSerde, string: stringSerde, json: jsonSerde } as const;

export { DomainError, type ErrorName, isDomainError } from '@fleetmq/shared';
export type { TokenAuth, TokenProvider } from './auth/options.ts';
export type { Presence } from './live/presence.ts';
export type { PresenceMember, PresenceOptions, PresenceSnapshot } from './live/presence-types.ts';
export type { View } from './live/view.ts';
export type { ViewKeys, ViewOptions, ViewRecord, ViewSnapshot } from './live/view-types.ts';
export type { PageProducer, PageSendOptions } from './page/producer.ts';
export type { PageJobOptions, PageQueue, PageQueueOptions } from './page/queue.ts';
export type { PageReceipt } from './page/sender.ts';
export { JobError } from './queues/job-error.ts';
export type { JobStreamEvent } from './queues/job-stream.ts';
export type { ConnectionState } from './rpc/connection.ts';
export type { Serde } from './values/serde.ts';
export type { Page, PageOptions };
