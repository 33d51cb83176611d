/** A server with its visitors online: FleetMQ or the baseline. */
import { Semaphore } from '@fleetmq/shared';
import { peakMb, totalCpuSeconds } from '../processes.ts';
import type { BareApi } from './bare-server.ts';
import { Child } from './child.ts';
import type { CrowdApi } from './crowd.ts';
import { everyone, type Feed, numberedValue, partitionCount, topic, visitorName } from './feed.ts';
import { type SecuredServer, tokenFor } from './secured-server.ts';

export interface Audience {
  readonly size: number;
  readonly crowd: Child<CrowdApi>;
  /** Of the server. */
  cpuMs(): number;
  peakMb(): number;
  send(key: string, bytes: number): Promise<unknown>;
}

const crowdEntry = new URL('./crowd.ts', import.meta.url);

export async function gather(
  stack: DisposableStack,
  server: SecuredServer,
  feed: Feed,
  size: number,
): Promise<Audience> {
  const { backend, node, url, tls } = server;
  const crowd = stack.use(new Child<CrowdApi>(crowdEntry));
  await backend.admin.createTopic(topic, { partitions: partitionCount });
  const permits = new Semaphore(32);
  const tokens = Array.from({ length: size }, (_, index) => visitorName(index)).map((name) =>
    permits.run(() => tokenFor(server, name, topic, feed === 'keys' ? [name, everyone] : undefined)),
  );
  await crowd.call('arrive', { url, feed, ca: tls.ca, tokens: await Promise.all(tokens), hasHeartbeats: true });
  const producer = backend.producer({ compression: 'none' });
  const sent = new Map<string, number>();
  const send: Audience['send'] = (key, bytes) => {
    const number = sent.get(key) ?? 0;
    sent.set(key, number + 1);
    return producer.send(topic, numberedValue(number, bytes), { key });
  };
  return {
    size,
    crowd,
    send,
    cpuMs: () => 1_000 * totalCpuSeconds(node.processes),
    peakMb: () => Math.max(...node.processes.map(peakMb)),
  };
}

/** It sends every record to everyone. */
export async function gatherAtBaseline(
  stack: DisposableStack,
  { tls }: SecuredServer,
  size: number,
): Promise<Audience> {
  const server = stack.use(new Child<BareApi>(new URL('./bare-server.ts', import.meta.url)));
  const crowd = stack.use(new Child<CrowdApi>(crowdEntry));
  const url = await server.call('listen', tls);
  await crowd.call('arrive', { url, feed: 'keys', ca: tls.ca, tokens: Array(size).fill(''), hasHeartbeats: false });
  const send: Audience['send'] = (_, bytes) => server.call('broadcast', bytes);
  return { size, crowd, send, cpuMs: () => 1_000 * totalCpuSeconds([server]), peakMb: () => peakMb(server) };
}
