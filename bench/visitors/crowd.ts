/** The process that holds the visitors of one server. It exits if any of them gets a wrong message or loses its connection. */
import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { createSecureContext } from 'node:tls';
import { Semaphore } from '@fleetmq/shared';
import { median } from '../statistics.ts';
import { serveParent } from './child.ts';
import { openCentrifugo } from './clients/centrifugo.ts';
import type { Endpoint, OpenVisit, Ticket } from './clients/client.ts';
import { openSocketIo } from './clients/socket-io.ts';
import { openPage, overHttp1, overHttp2, watch } from './clients/watch.ts';
import { Inbox } from './messages.ts';

export interface Visitor extends Ticket {
  readonly room: string;
  /** The number of the first message that it must get. */
  readonly first: number;
}

export type CrowdApi = {
  /** Resolves when all have subscribed. */
  arrive(options: { endpoint: Endpoint; ca: string; visitors: readonly Visitor[] }): Promise<void>;
  /** Waits until the visitors have received exactly this many messages in total. */
  receive(total: number): Promise<void>;
  /** Returns the median delay since the last call, in ms. */
  takeDelay(): Promise<number>;
};

const clients: Readonly<Record<Endpoint['client'], OpenVisit>> = {
  'fleetmq-http2': (visit) => openPage(overHttp2(visit), visit),
  'fleetmq-http1': (visit) => openPage(overHttp1(visit), visit),
  centrifugo: openCentrifugo,
  'socket.io': openSocketIo,
  bare: (visit) => watch(overHttp2(visit), visit),
};
const timeoutMs = 60_000;
const handshakes = new Semaphore(50);
const progress = new EventEmitter();
const delays: number[] = [];
let received = 0;
let expected = 0;

function count(delayMs: number): void {
  delays.push(delayMs);
  received++;
  if (received === expected) progress.emit('complete');
}

serveParent({
  async arrive({ endpoint, ca, visitors }) {
    const secureContext = createSecureContext({ ca });
    const open = (visitor: Visitor): Promise<void> => {
      const inbox = new Inbox(visitor.room, visitor.first);
      const onMessage = (message: string): void => count(inbox.accept(message));
      return clients[endpoint.client]({ ...endpoint, ...visitor, secureContext, onMessage });
    };
    await Promise.all(visitors.map((visitor) => handshakes.run(() => open(visitor))));
  },
  async receive(total) {
    expected = total;
    const timer = setTimeout(() => assert.fail(`${expected - received} messages are missing`), timeoutMs);
    if (received < expected) await once(progress, 'complete');
    clearTimeout(timer);
    assert.equal(received, expected);
  },
  async takeDelay() {
    return median(delays.splice(0));
  },
} satisfies CrowdApi);
