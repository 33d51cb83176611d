/** Measures a server whose visitors follow one topic. The rows that take long are measured in the first round only. */

import { setTimeout as sleep } from 'node:timers/promises';
import { formatFigures } from '../figures.ts';
import { formatCount } from '../page.ts';
import type { Measurement, Rounds, Row } from '../results.ts';
import { say } from '../say.ts';
import type { SuiteOptions } from '../suite.ts';
import { type Audience, gather, gatherAtBaseline } from './audience.ts';
import { everyone, type Feed, visitorName } from './feed.ts';
import { type SecuredServer, startSecuredServer } from './secured-server.ts';

const [smallBytes, largeBytes] = [100, 100_000];
const target = { atMost: 2 };
const labels = { keys: 'By key', public: 'Public topic' };

export async function measureFeed(feed: Feed, options: SuiteOptions): Promise<Rounds> {
  const size = Math.ceil(10_000 * options.scale);
  await using server = await startSecuredServer(options, 'many');
  await using quietServer = feed === 'keys' ? await startSecuredServer(options, 'few') : undefined;
  using stack = new DisposableStack();
  using baselines = new DisposableStack();
  const few = quietServer && (await gather(baselines, quietServer, feed, 100));
  const bare = await gatherAtBaseline(baselines, server, size);
  const many = await gather(stack, server, feed, size);
  say(`${formatCount(size)} visitors are online at PID ${server.node.processes[0]?.pid}`);

  const compareBroadcasts = async (what: string, bytes: number, count: number): Promise<Row> => {
    const [value, baseline] = [await broadcastMs(many, bytes, count), await broadcastMs(bare, bytes, count)];
    return { title: `CPU time of ${what} for everyone against a bare server`, unit: 'ms', value, baseline, target };
  };
  const compareMemory = (what: string): Row => ({
    title: `${what} against a bare server`,
    unit: 'MB',
    value: many.peakMb(),
    baseline: bare.peakMb(),
  });
  const measureRound = async (): Promise<Row[]> => {
    const broadcast = await compareBroadcasts('100 B', smallBytes, 3);
    if (few === undefined) return [broadcast];
    const [value, baseline] = [await privateMs(many), await privateMs(few)];
    const title = 'CPU time of a private record against 100 visitors';
    return [broadcast, { title, unit: 'ms', value, baseline, target }];
  };
  await measureRound();
  const rounds: Row[][] = [];
  while (rounds.length < options.runs) rounds.push(await measureRound());
  const once = [
    // A minute has whole cycles of both heartbeats and HTTP/2 pings.
    figure('idle CPU time', '% of a core', await idlePercent(many, 60_000 * options.scale)),
    compareMemory('peak memory'),
    await compareBroadcasts('100 KB', largeBytes, 1),
    compareMemory('peak memory after that record'),
  ];
  baselines.dispose();
  once.push(
    figure("longest backend's call during a record for everyone", 'ms', await longestCallMs(server, many)),
    figure('streams that ended before the restart', 'streams', await many.crowd.call('receive', 0)),
  );
  rounds[0]?.push(...once);
  say(`before the restart:\n${formatFigures([{ rounds }])}`);
  rounds[0]?.push(...(await measureRestart(server, many, feed)));
  return { rounds: rounds.map((rows) => rows.map((row) => ({ ...row, title: `${labels[feed]}: ${row.title}` }))) };
}

function figure(title: string, unit: string, value: number): Measurement {
  return { title, unit, values: { Measured: value } };
}

async function broadcastMs({ cpuMs, send, crowd, size }: Audience, bytes: number, count: number): Promise<number> {
  const beforeMs = cpuMs();
  for (let sent = 0; sent < count; sent++) {
    await send(everyone, bytes);
    await crowd.call('receive', size);
  }
  return (cpuMs() - beforeMs) / count;
}

/** It includes the write, and the other visitors' heartbeats meanwhile. */
async function privateMs({ cpuMs, send, crowd, size }: Audience): Promise<number> {
  const [count, stride] = [500, 7_919];
  const beforeMs = cpuMs();
  for (let sent = 0; sent < count; sent++) await send(visitorName((sent * stride) % size), smallBytes);
  await crowd.call('receive', count);
  return (cpuMs() - beforeMs) / count;
}

async function longestCallMs({ backend }: SecuredServer, audience: Audience): Promise<number> {
  await backend.admin.createTopic('orders', { partitions: 1 });
  await using producer = backend.producer();
  await producer.send('orders', 'first');
  let [longestMs, isOver] = [0, false];
  const keepCalling = async (): Promise<void> => {
    while (!isOver) {
      const startMs = performance.now();
      await producer.send('orders', 'next');
      longestMs = Math.max(longestMs, performance.now() - startMs);
    }
  };
  const broadcast = broadcastMs(audience, smallBytes, 1).finally(() => {
    isOver = true;
  });
  await Promise.all([keepCalling(), broadcast]);
  return longestMs;
}

async function idlePercent({ cpuMs }: Audience, durationMs: number): Promise<number> {
  const beforeMs = cpuMs();
  await sleep(durationMs);
  return (100 * (cpuMs() - beforeMs)) / durationMs;
}

/** Records are sent just before the server stops, and before most visitors are back. */
async function measureRestart({ node }: SecuredServer, audience: Audience, feed: Feed): Promise<Row[]> {
  const { size, send, crowd, cpuMs } = audience;
  const keys = feed === 'keys' ? Array.from({ length: size }, (_, index) => visitorName(index)) : [everyone];
  const sendToEach = () => Promise.all(keys.map((key) => send(key, smallBytes)));
  await sendToEach();
  const startMs = performance.now();
  await node.restart();
  await sendToEach();
  await crowd.call('receive', 2 * size);
  const recovery = [
    figure('time from SIGTERM until everyone has caught up', 's', (performance.now() - startMs) / 1_000),
    figure("the new server's CPU time until then", 's', cpuMs() / 1_000),
  ];
  await broadcastMs(audience, smallBytes, 1);
  return [...recovery, figure("the new server's peak memory", 'MB', audience.peakMb())];
}
