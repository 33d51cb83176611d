/**
 * Measures what the presence of 1,000 users in rooms of 100 costs a secured `fleetmq server` with a backup, for docs/reference/views.md.
 * Each user has a page's client of its own. Run it on Linux with `node scripts/run.mjs bench/presence.ts`.
 */
import assert from 'node:assert/strict';
import { globSync, mkdtempDisposableSync, readFileSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { setDefaultCACertificates } from 'node:tls';
import { codec, connect, type Presence } from '@fleetmq/client/node';
import { connect as connectPage } from '@fleetmq/client/page';
import { totalCpuSeconds } from './processes.ts';
import { startSingleNode } from './targets/single-node.ts';

const userCount = 1_000;
const roomSize = 100;
/** It has whole cycles of heartbeats and HTTP/2 pings. */
const phaseMs = 60_000;
let receivedBytes = 0;

const countingFetch: typeof fetch = async (input, init) => {
  const response = await fetch(input, init);
  const counter = new TransformStream<Uint8Array, Uint8Array>({
    transform(chunk, to) {
      receivedBytes += chunk.length;
      to.enqueue(chunk);
    },
  });
  return new Response(response.body?.pipeThrough(counter), response);
};

await using stack = new AsyncDisposableStack();
const { path } = stack.use(mkdtempDisposableSync(join(tmpdir(), 'fleetmq-presence-')));
const store = stack.use(mkdtempDisposableSync(join(tmpdir(), 'fleetmq-store-'))).path;
const server = stack.use(
  await startSingleNode(path, ['--security.mode', 'secured', '--backup.url', `file://${store}`]),
);
const url = server.url.replace('http:', 'https:');
const ca = readFileSync(join(path, 'data/security/ca.crt'), 'utf8');
const password = readFileSync(join(path, 'data/security/admin.password'), 'utf8').trimEnd();
setDefaultCACertificates([ca]);
const backend = stack.use(await connect({ url, tls: { ca }, auth: { username: 'admin', password } }));
await backend.admin.topics.create('presence', { config: { 'backup.enable': 'false' } });
await backend.admin.topics.create('members', { config: { 'cleanup.policy': 'compact' } });
const members = await backend.table('members', { value: codec.json() });

async function openRoom(subject: string, room: string): Promise<Presence<unknown>> {
  await members.set(`${subject}/${room}`, {});
  const grant = { operation: 'ALL', resourceType: 'key', resourceName: 'presence', keysFrom: 'members' } as const;
  const { token } = await backend.createToken({ subject, scope: [grant] });
  const page = stack.use(await connectPage({ url, auth: { token }, fetch: countingFetch }));
  const presence = page.presence('presence', room);
  presence.subscribe(() => undefined);
  return presence;
}

async function storedBytes(): Promise<number> {
  await backend.admin.backup.sync();
  const files = globSync(`${store}/**`).map((file) => statSync(file, { throwIfNoEntry: false }));
  return files.reduce((sum, file) => sum + (file?.isFile() ? file.size : 0), 0);
}

function writtenBytes(): number {
  const counts = server.processes.map(({ pid }) =>
    /^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8')),
  );
  return counts.reduce((sum, match) => sum + Number(match?.[1]), 0);
}

async function measure(phase: string, memberCount: number, durationMs = phaseMs): Promise<void> {
  await sleep(5_000);
  receivedBytes = 0;
  const before = { stored: await storedBytes(), written: writtenBytes(), cpu: totalCpuSeconds(server.processes) };
  const startedAtMs = performance.now();
  await sleep(durationMs);
  const seconds = (performance.now() - startedAtMs) / 1000;
  for (const room of rooms) assert.equal(room.snapshot().members.length, memberCount);
  console.log(phase, {
    serverCores: (totalCpuSeconds(server.processes) - before.cpu) / seconds,
    diskBytesPerSecond: (writtenBytes() - before.written) / seconds,
    bytesPerPageAndSecond: receivedBytes / userCount / seconds,
    backupBytes: (await storedBytes()) - before.stored,
  });
}

const rooms: Presence<unknown>[] = [];
for (let user = 0; user < userCount; user++)
  rooms.push(await openRoom(`user-${user}`, `room-${Math.floor(user / roomSize)}`));
await measure('watching', 0);
for (const room of rooms) {
  room.set();
  await sleep(5);
}
// The gateway replaces each stream after 90 to 120 s, so this has two such cycles.
await measure('present', roomSize, 210_000);
for (const room of rooms.filter((_, user) => user % 20 === 0)) {
  stack.use(setInterval(() => room.set('typing', { forMs: 5000 }), 200));
  await sleep(50);
}
await measure('one in twenty typing', roomSize);
