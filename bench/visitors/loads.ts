/** The loads of the comparison. Every figure of CPU time is the server's alone, and includes taking the messages in. */
import { setTimeout as sleep } from 'node:timers/promises';
import { OpenLoop } from '../client/open-loop.ts';
import { cpuSeconds } from '../processes.ts';
import { say } from '../say.ts';
import type { SuiteOptions } from '../suite.ts';
import { type Figure, measureRounds, type Series } from './comparison.ts';
import { recentCount } from './messages.ts';
import type { Site } from './site.ts';

const visitorCount = 2_000;
const lobby = 'lobby';
const roomSize = 4;
const smallBytes = 200;
const largeBytes = 20_000;
const answers = { count: 200, chunksPerSecond: 50, chunkBytes: 32 };
const roundMs = 1_000;
const warmUpMs = 4_000;

export async function measureSmallBroadcasts(sites: readonly Site[], options: SuiteOptions): Promise<Series[]> {
  await admitAll(sites, Array(Math.ceil(visitorCount * options.scale)).fill(lobby));
  const small = await measureRounds(sites, options, async (site, round) => [
    await broadcast('200 B', smallBytes, site, durationMs(round, options.scale)),
    { title: 'Memory during that load', unit: 'KB per visitor', isSecondary: true, value: site.kbPerVisitor() },
  ]);
  return [small];
}

export async function measureOneRoom(sites: readonly Site[], options: SuiteOptions): Promise<Series[]> {
  const small = await measureSmallBroadcasts(sites, options);
  const large = await measureRounds(sites, options, async (site, round) => [
    await broadcast('20 KB', largeBytes, site, durationMs(round, options.scale)),
  ]);
  return [...small, large];
}

function broadcast(size: string, bytes: number, site: Site, forMs: number): Promise<Figure> {
  return cpuPerDelivery(`CPU time of ${size} to everyone`, site, () => sendOneByOne(site, [lobby], bytes, forMs));
}

export async function measureSmallRooms(sites: readonly Site[], options: SuiteOptions): Promise<Series[]> {
  const { runs, scale } = options;
  const rooms = roomNames('room', (visitorCount * scale) / roomSize);
  for (const site of sites)
    for (let sent = 0; sent < recentCount; sent++) await Promise.all(rooms.map((room) => site.send(room, smallBytes)));
  // Each round admits an equal share of the visitors, who enter the rooms in turn, so no round can be added.
  const seats = Array.from({ length: roomSize }, () => rooms).flat();
  const firstSeat = (round: number): number => Math.floor((seats.length * round) / (runs + 1));
  const arrivals = await measureRounds(sites, { runs, secondsMax: 0 }, async (site, round) => {
    const visitors = await site.invite(seats.slice(firstSeat(round), firstSeat(round + 1)));
    const value = (await cpuMs(site, () => site.admit(visitors))) / visitors.length;
    return [{ title: `CPU time of connecting and getting ${recentCount} messages`, unit: 'ms per visitor', value }];
  });
  const messages = await measureRounds(sites, options, async (site, round) => [
    await cpuPerDelivery('CPU time of 200 B to a room of four', site, () =>
      sendOneByOne(site, rooms, smallBytes, durationMs(round, scale)),
    ),
  ]);
  return [messages, arrivals];
}

export async function measureAnswers(sites: readonly Site[], options: SuiteOptions): Promise<Series[]> {
  const { scale } = options;
  const rooms = roomNames('answer', answers.count * scale);
  for (const { server } of sites) await server.startAnswers?.(rooms);
  await admitAll(sites, rooms);
  const chunks = await measureRounds(sites, options, async (site, round) => [
    await cpuPerDelivery('CPU time of a chunk of a streamed answer', site, () =>
      streamAnswers(site, rooms, durationMs(round, scale)),
    ),
    // A server that falls behind sends larger batches, which makes its CPU time look better. The delay reveals that.
    { title: 'Median delay of those chunks', unit: 'ms', value: await site.takeDelay() },
  ]);
  return [chunks];
}

function durationMs(round: number, scale: number): number {
  return (round === 0 ? warmUpMs : roundMs) * scale;
}

function roomNames(prefix: string, count: number): string[] {
  return Array.from({ length: Math.ceil(count) }, (_, index) => `${prefix}-${index}`);
}

async function admitAll(sites: readonly Site[], rooms: readonly string[]): Promise<void> {
  for (const site of sites) {
    await site.admit(await site.invite(rooms));
    say(`  ${site.name}: ${rooms.length} visitors are online`);
  }
}

async function cpuMs({ server }: Site, work: () => Promise<void>): Promise<number> {
  const before = cpuSeconds(server);
  await work();
  return 1_000 * (cpuSeconds(server) - before);
}

async function cpuPerDelivery(title: string, site: Site, work: () => Promise<void>): Promise<Figure> {
  const before = site.deliveries;
  const usedMs = await cpuMs(site, work);
  return { title, unit: 'µs per delivery', value: (1_000 * usedMs) / (site.deliveries - before) };
}

/** Sends each message only when the previous one has arrived, so that no server saves work by falling behind. */
async function sendOneByOne(site: Site, rooms: readonly string[], bytes: number, forMs: number): Promise<void> {
  const endMs = performance.now() + forMs;
  for (let sent = 0; performance.now() < endMs; sent++)
    await Promise.all([site.send(rooms[sent % rooms.length] as string, bytes), site.delivered()]);
}

/** Sends to the answers in turn at a fixed rate, whether or not the server keeps up. */
async function streamAnswers(site: Site, rooms: readonly string[], forMs: number): Promise<void> {
  const perSecond = rooms.length * answers.chunksPerSecond;
  const loop = new OpenLoop({ startMs: performance.now(), perSecond, count: (perSecond * forMs) / 1_000 });
  const sends: Promise<unknown>[] = [];
  while (!loop.isDone) {
    await sleep(1);
    for (const _ of loop.take(performance.now()))
      sends.push(site.send(rooms[sends.length % rooms.length] as string, answers.chunkBytes));
  }
  await Promise.all([...sends, site.delivered()]);
}
