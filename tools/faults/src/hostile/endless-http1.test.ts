/** Runs the abusive client against correct and faulty servers. It must report only the faulty ones. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { test } from 'node:test';
import { endlessHttp1Headers, http1Callers } from './endless-http1.ts';
import { Tally } from './tally.ts';

const timedOut = 'HTTP/1.1 408 Request Timeout\r\nConnection: close\r\n\r\n';

function cut(socket: net.Socket, answer: string): void {
  socket.write(answer);
  socket.destroy();
}

/** Returns the client's complaints about a server that calls `treat` on each connection after its first bytes. */
async function complaintsAt(treat: (socket: net.Socket) => void, giveUpMs?: number): Promise<string[]> {
  await using door = net.createServer((socket) => {
    socket.on('error', () => socket.destroy());
    socket.once('data', () => treat(socket));
  });
  await once(door.listen(0, '127.0.0.1'), 'listening');
  const tally = new Tally();
  await endlessHttp1Headers(tally, 'door', `127.0.0.1:${(door.address() as net.AddressInfo).port}`, giveUpMs);
  return [...new Set(tally.report().unexpected)];
}

test('a server that returns 408 is not reported', async () => {
  assert.deepEqual(await complaintsAt((socket) => cut(socket, timedOut)), []);
});

test('a server that returns 408 is not reported even if the client stalls and writes again before reading', async () => {
  const waiting: net.Socket[] = [];
  const cutAndStandStill = (): void => {
    for (const socket of waiting) cut(socket, timedOut);
    // Timers come before the next poll, and by then the next byte is due.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 250);
  };
  const complaints = await complaintsAt((socket) => {
    if (waiting.push(socket) === http1Callers) setImmediate(cutAndStandStill);
  });
  assert.deepEqual(complaints, []);
});

const badDoors: Record<string, [treat: (socket: net.Socket) => void, complaint: RegExp, giveUpMs?: number]> = {
  'closes without a response': [(socket) => socket.destroy(), /that stop: no answer, not 408$/],
  'resets without a response': [(socket) => socket.resetAndDestroy(), /that stop: no answer, not 408$/],
  'returns another status': [(socket) => cut(socket, 'HTTP/1.1 500 Oh\r\n\r\n'), /that stop: 500, not 408$/],
  'waits forever': [() => undefined, /that never end: kept, not 408/, 500],
};

for (const [name, [treat, complaint, giveUpMs]] of Object.entries(badDoors)) {
  test(`a server that ${name} is reported`, async () => {
    const complaints = await complaintsAt(treat, giveUpMs);
    assert.ok(
      complaints.some((each) => complaint.test(each)),
      complaints.join('\n'),
    );
  });
}
