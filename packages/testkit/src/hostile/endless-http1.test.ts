/** The hostile caller's verdict on doors that behave and doors that do not: it must blame the second kind alone. */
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

/** What the caller complains of at a door that treats each connection so, once its first bytes have come. */
async function complaintsAt(treat: (socket: net.Socket) => void): Promise<string[]> {
  await using door = net.createServer((socket) => {
    socket.on('error', () => socket.destroy());
    socket.once('data', () => treat(socket));
  });
  await once(door.listen(0, '127.0.0.1'), 'listening');
  const tally = new Tally();
  await endlessHttp1Headers(tally, 'door', `127.0.0.1:${(door.address() as net.AddressInfo).port}`, 0.6);
  return [...new Set(tally.report().unexpected)];
}

test('a door that answers 408 is not blamed', async () => {
  assert.deepEqual(await complaintsAt((socket) => cut(socket, timedOut)), []);
});

test('nor is it if the caller stands still meanwhile, and writes again before it reads', async () => {
  const waiting: net.Socket[] = [];
  const cutAndStandStill = (): void => {
    for (const socket of waiting) cut(socket, timedOut);
    // Timers come before the next poll, and by then more than one byte is due.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 250);
  };
  const complaints = await complaintsAt((socket) => {
    if (waiting.push(socket) === http1Callers) setImmediate(cutAndStandStill);
  });
  assert.deepEqual(complaints, []);
});

const badDoors: Record<string, [treat: (socket: net.Socket) => void, complaint: RegExp]> = {
  'closes without a word': [(socket) => socket.destroy(), /that stop: no answer, not 408$/],
  'resets without a word': [(socket) => socket.resetAndDestroy(), /that stop: no answer, not 408$/],
  'gives another answer': [(socket) => cut(socket, 'HTTP/1.1 500 Oh\r\n\r\n'), /that stop: 500, not 408$/],
  'waits for ever': [() => undefined, /that never end: kept, not 408/],
};

for (const [name, [treat, complaint]] of Object.entries(badDoors)) {
  test(`a door that ${name} is blamed`, async () => {
    const complaints = await complaintsAt(treat);
    assert.ok(
      complaints.some((each) => complaint.test(each)),
      complaints.join('\n'),
    );
  });
}
