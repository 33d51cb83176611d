/** What the visitors' clients have in common. A client never reconnects: a lost connection throws, which fails the case. */
import { Agent } from 'node:https';
import type { SecureContext } from 'node:tls';

/** The origin of the visitors' pages. */
export const pageOrigin = 'http://localhost:5173';

export interface Endpoint {
  readonly client: 'fleetmq-http2' | 'fleetmq-http1' | 'centrifugo' | 'socket.io' | 'bare';
  readonly url: string;
  /** The directory of the peers' npm modules. */
  readonly modules: string;
}

/** What a backend gives to a page. */
export interface Ticket {
  readonly token: string;
  /** Only for FleetMQ: the `Feed` to watch, in JSON. */
  readonly feed?: object;
}

export interface Visit extends Endpoint, Ticket {
  readonly room: string;
  readonly secureContext: SecureContext;
  onMessage(message: string): void;
}

/** Connects one visitor, and resolves when it has subscribed. */
export type OpenVisit = (visit: Visit) => Promise<void>;

/** Each visitor has its own agent, so that it shares neither a connection nor a TLS session. */
export function agentFor({ secureContext }: Visit): Agent {
  return new Agent({ secureContext, keepAlive: true, maxSockets: 1 });
}
