/** What the suite needs from each server, and how messages reach the servers that have no producer of their own. */
import type { Endpoint, Ticket } from '../clients/client.ts';
import type { SecuredServer } from '../secured-server.ts';

export interface PushServer {
  readonly pid: number;
  readonly endpoint: Endpoint;
  /** Only the other systems have one. */
  readonly version?: string;
  /** Lets this user read this room only. */
  ticketFor(user: string, room: string): Promise<Ticket>;
  send(room: string, message: string): Promise<unknown>;
  /** Makes each of these rooms a streamed answer, if the server treats those differently. */
  startAnswers?(rooms: readonly string[]): Promise<void>;
}

export interface PeerContext {
  /** Stops the server. */
  readonly stack: AsyncDisposableStack;
  readonly folder: string;
  /** The directory of the peers' npm modules. */
  readonly modules: string;
  /** FleetMQ's certificate, so that handshakes cost the same. */
  readonly tls: SecuredServer['tls'];
}

export type Batch = readonly { readonly room: string; readonly message: string }[];

/** Keeps one request in flight, which preserves the order. The messages that wait meanwhile share the next one. */
export function sendInBatches(deliver: (batch: Batch) => Promise<unknown>): PushServer['send'] {
  const waiting: Batch[number][] = [];
  let last: Promise<unknown> = Promise.resolve();
  return (room, message) => {
    if (waiting.length === 0) last = last.then(() => deliver(waiting.splice(0)));
    waiting.push({ room, message });
    return last;
  };
}
