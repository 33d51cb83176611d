/** A visitor with Centrifugo's own client. Its token subscribes it to its room, which saves a call. */
import assert from 'node:assert/strict';
import { type EventEmitter, once } from 'node:events';
import { loadForeign } from '../../client/foreign-module.ts';
import { recentCount } from '../messages.ts';
import { agentFor, pageOrigin, type Visit } from './client.ts';

interface Publication {
  readonly data: string;
}

interface Centrifuge extends EventEmitter {
  connect(): void;
  history(channel: string, options: object): Promise<{ publications: Publication[] }>;
}

type Constructor<Instance> = new (url: string, options: object) => Instance;

export async function openCentrifugo(visit: Visit): Promise<void> {
  const { url, modules, token, room, onMessage } = visit;
  const { Centrifuge } = loadForeign<{ Centrifuge: Constructor<Centrifuge> }>(modules, 'centrifuge');
  const WebSocket = loadForeign<Constructor<object>>(modules, 'ws');
  class PageSocket extends WebSocket {
    constructor(address: string) {
      super(address, { agent: agentFor(visit), origin: pageOrigin });
    }
  }
  const client = new Centrifuge(url, { token, websocket: PageSocket });
  client.on('publication', ({ data }: Publication) => onMessage(data));
  client.connect();
  for (const event of ['connecting', 'disconnected'])
    client.on(event, ({ reason }) => assert.fail(`a visitor was disconnected: ${reason}`));
  await once(client, 'subscribed');
  const { publications } = await client.history(room, { limit: recentCount, reverse: true });
  for (const { data } of publications.toReversed()) onMessage(data);
}
