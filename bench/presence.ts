/**
 * Measures what the presence of 100 users in one room costs a secured `fleetmq server`, for docs/reference/views.md.
 * Each user has a web client of its own. Run it on Linux with `node scripts/run.mjs bench/presence.ts`.
 */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { setDefaultCACertificates } from 'node:tls';
import { codec, connect, type Presence } from '@fleetmq/client/node';
import { connect as connectPage } from '@fleetmq/client/web';
import { totalCpuSeconds } from './processes.ts';
import { startSingleNode } from './targets/single-node.ts';

const userCount = 100;
const heartbeatMs = 20_000;
const phaseMs = 2 * heartbeatMs;
let writes = 0;
let receivedBytes = 0;

const countingFetch: typeof fetch = async (input, init) => {
  if (String(input).endsWith('/Publish')) writes++;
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
const server = stack.use(await startSingleNode(path, ['--security.mode', 'secured']));
const url = server.url.replace('http:', 'https:');
const ca = readFileSync(join(path, 'data/security/ca.crt'), 'utf8');
const password = readFileSync(join(path, 'data/security/admin.password'), 'utf8').trimEnd();
setDefaultCACertificates([ca]);
const backend = stack.use(await connect({ url, tls: { ca }, auth: { username: 'admin', password } }));
await backend.admin.createTopic('presence');
await backend.admin.createTopic('members', { config: { 'cleanup.policy': 'compact' } });
const members = await backend.table('members', { value: codec.json() });

async function openRoom(subject: string): Promise<Presence<unknown>> {
  await members.set(`${subject}/lobby`, {});
  const grant = { operation: 'ALL', resourceType: 'key', resourceName: 'presence', keysFrom: 'members' } as const;
  const { token } = await backend.createToken({ subject, scope: [grant] });
  const page = stack.use(await connectPage({ url, auth: { token }, fetch: countingFetch }));
  const presence = page.presence('presence', 'lobby');
  presence.subscribe(() => undefined);
  return presence;
}

async function measure(phase: string, memberCount: number): Promise<void> {
  writes = 0;
  receivedBytes = 0;
  const cpuBefore = totalCpuSeconds(server.processes);
  const startedAtMs = performance.now();
  await sleep(phaseMs);
  const seconds = (performance.now() - startedAtMs) / 1000;
  for (const room of rooms) assert.equal(room.snapshot().members.length, memberCount);
  console.log(phase, {
    writesPerSecond: writes / seconds,
    bytesPerPageAndSecond: receivedBytes / userCount / seconds,
    serverCores: (totalCpuSeconds(server.processes) - cpuBefore) / seconds,
  });
}

const rooms: Presence<unknown>[] = [];
for (let user = 0; user < userCount; user++) rooms.push(await openRoom(`user-${user}`));
await sleep(heartbeatMs / 2);
await measure('watching', 0);
// Heartbeats that are evenly spread cost the most, because no two share a delivery.
for (const room of rooms) {
  room.set();
  await sleep(heartbeatMs / userCount);
}
await measure('present', userCount);
for (const room of rooms.slice(0, 5)) {
  stack.use(setInterval(() => room.set('typing', { forMs: 5000 }), 200));
  await sleep(500);
}
await measure('five typing', userCount);
