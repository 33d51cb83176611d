/** What replays download, with a cache that holds far less than a part of every partition. Time is simulated. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { FrameCursor, frameEnds, UnreadableFrameError } from '@fleetmq/record';
import { concatBytes, seededRandom } from '@fleetmq/shared';
import { nodeChecksum as checksum } from '@fleetmq/shared/node';
import { HandClock } from '@fleetmq/shared/testing';
import { testSeed } from '@fleetmq/shared/testing/seed';
import { ObjectMap } from '../../domain/tiering/object-map.ts';
import { PieceReader } from './piece-reader.ts';

const kib = 1024;
const mib = 1024 * kib;

/** One object of 2 MiB, with an offset per frame. All partitions have the same. */
function objectOf(frameBytes: number, partBytes: number) {
  const random = seededRandom(testSeed);
  const [pieces, parts] = [[], []];
  for (let [offset, position] = [0, 0]; position < 2 * mib; offset++) {
    const batch = new Uint8Array(Math.floor(frameBytes * (0.5 + random.next())));
    const measured = { byteLength: batch.length, bytesCrc: checksum.crc32(batch), recordCount: 1 };
    const { head, trailer } = frameEnds(measured, { baseOffset: offset, leaderEpoch: 1, appendTimeMs: 1 }, checksum);
    const { length } = pieces[pieces.push(concatBytes([head, batch, trailer])) - 1];
    if (parts.length === 0 || parts.at(-1).length + length > partBytes)
      parts.push({ startOffset: offset, position, length: 0 });
    Object.assign(parts.at(-1), { endOffset: offset + 1, length: parts.at(-1).length + length });
    position += length;
  }
  return { bytes: concatBytes(pieces), parts, endOffset: pieces.length };
}

function setUp({ partitions = 40, frameBytes = 10 * kib, partBytes = mib, bytesMax = 8 * mib, aborted = [] } = {}) {
  const time = new HandClock();
  const reader = new PieceReader({ ...time, bytesMax, signal: new AbortController().signal });
  const object = objectOf(frameBytes, partBytes);
  const { bytes, parts, endOffset } = object;
  const totals = { downloaded: 0, requests: 0, read: 0 };
  let count = 0;
  const newSource = () => {
    const partition = count++;
    const map = new ObjectMap({ parts, aborted });
    return {
      partition: String(partition),
      endOffset,
      checksum,
      spanAt: () => ({ startOffset: 0, endOffset, chunk: { object: { key: `object-${partition}` }, span: {} } }),
      mapOf: () => map,
      async fetch(_span, { position, length }) {
        totals.requests++;
        totals.downloaded += length;
        return bytes.slice(position, position + length);
      },
      lost: (offsets, reason) => new UnreadableFrameError('BACKUP_CORRUPT', reason, offsets.endOffset),
    };
  };
  const pass = async (ms: number) => {
    await nextTurn();
    time.moveTo(time.nowMs + ms);
  };
  /** Waits for the frames, as a fetch of one partition does. */
  const read = async (source, from: number, maxBytes: number) => {
    for (;;) {
      const result = reader.read(source, { from, upTo: endOffset, maxBytes }, {});
      if (!(result instanceof Promise)) return result;
      await pass(10);
    }
  };
  /** Checks the frames, and moves the cursor past them. */
  const take = (cursor, { bytes: frames, nextOffset, lease }) => {
    for (const frame = new FrameCursor(frames); frame.next() === 'frame';)
      assert.equal(frame.trailer.baseOffset, cursor.offset++);
    assert.equal(cursor.offset, nextOffset);
    totals.read += frames.length;
    lease?.release();
  };
  /** Each reader gets other partitions, so that it cannot use what another has downloaded. */
  const cursors = () => Array.from({ length: partitions }, () => ({ source: newSource(), offset: 0 }));
  return { reader, object, source: newSource(), totals, pass, read, take, cursors };
}

/** Each reader yields after every response. */
const readers = {
  /** The partitions that got nothing come first. A subscription is one call, and a response has one partition. */
  async *fetches({ reader, object, cursors, take }, shareBytes: number, owner?: object) {
    for (let open = cursors(), count = 0; open.length > 0; count++) {
      const [call, served] = [owner ?? {}, new Set()];
      let left = mib;
      for (const cursor of open) {
        const request = { from: cursor.offset, upTo: object.endOffset, mustFit: served.size > 0 };
        const result =
          left > 0 && reader.read(cursor.source, { ...request, maxBytes: Math.min(left, shareBytes) }, call);
        if (!result || result instanceof Promise || result.bytes.length === 0) continue;
        left -= result.bytes.length;
        take(cursor, result);
        served.add(cursor);
        if (owner !== undefined) break;
      }
      open = [...open.filter((each) => !served.has(each)), ...served].filter(({ offset }) => offset < object.endOffset);
      if (served.values().some(({ offset }) => offset === object.endOffset))
        assert.ok(
          open.every(({ offset }) => offset > 0),
          'a partition has starved',
        );
      assert.ok(count < 100_000, 'the replay has stalled');
      yield;
    }
  },
  /** A query needs one partition after the other, and waits for each. */
  async *merge({ object, cursors, read, take }, maxBytes: number) {
    for (let open = cursors(); open.length > 0; open = open.filter(({ offset }) => offset < object.endOffset)) {
      for (const cursor of open) take(cursor, await read(cursor.source, cursor.offset, maxBytes));
      yield;
    }
  },
};

const patterns = {
  'fetches of 8 KiB per partition': (world) => [readers.fetches(world, 8 * kib)],
  'fetches of 32 KiB per partition': (world) => [readers.fetches(world, 32 * kib)],
  'fetches of 1 MiB per partition': (world) => [readers.fetches(world, mib)],
  'a subscription': (world) => [readers.fetches(world, mib, {})],
  'a query': (world) => [readers.merge(world, 64 * kib)],
  'a query beside fetches': (world) => [readers.merge(world, 64 * kib), readers.fetches(world, 16 * kib)],
  'two subscriptions': (world) => [readers.fetches(world, mib, {}), readers.fetches(world, 128 * kib, {})],
};

async function replay(world, running, responseMs: number): Promise<void> {
  while (running.length > 0) {
    for (const each of [...running]) if ((await each.next()).done) running.splice(running.indexOf(each), 1);
    await world.pass(responseMs);
  }
}

for (const [name, start] of Object.entries(patterns)) {
  for (const [shape, options, responseMs] of [
    ['parts of 1 MiB', {}, 20],
    ['parts of 128 KiB', { partBytes: 128 * kib }, 20],
    ['large batches', { frameBytes: 300 * kib, partBytes: 128 * kib }, 20],
    ['a slow reader', {}, 20_000],
  ]) {
    test(`${name}, with ${shape}, downloads each byte about once; seed ${testSeed}`, async (t) => {
      const world = setUp(options);
      await replay(world, start(world), responseMs);
      const { downloaded, read, requests } = world.totals;
      t.diagnostic(`${(downloaded / read).toFixed(2)} times, ${Math.round(read / requests / kib)} KiB per request`);
      assert.ok(downloaded <= 1.3 * read, `${downloaded / read} times`);
      assert.ok(requests <= read / (10 * kib), `${requests} requests`);
    });
  }
}

test('one partition is read in large requests, however small its parts and the fetches are', async () => {
  const world = setUp({ partitions: 1, frameBytes: 500, partBytes: 4 * kib });
  await replay(world, [readers.merge(world, 4 * kib)], 1);
  assert.equal(world.totals.downloaded, world.object.bytes.length);
  assert.ok(world.totals.requests <= 10, `${world.totals.requests} requests`);
});

test('a corrupt frame hides the rest of its part, and nothing else', async () => {
  const { object, source, read } = setUp({ partitions: 1, partBytes: 128 * kib });
  const part = object.parts[2];
  object.bytes[part.position + part.length - 100] ^= 1;
  assert.equal((await read(source, 0, mib)).nextOffset, part.endOffset - 1);
  await assert.rejects(read(source, part.endOffset - 1, mib), { resumeOffset: part.endOffset });
  assert.equal((await read(source, part.endOffset, mib)).baseOffset, part.endOffset);
});

test('a read from any offset returns its frame and the aborted transactions that overlap it', async () => {
  const aborted = [{ producerId: 2n ** 63n - 1n, producerEpoch: 3, firstOffset: 20, markerOffset: 150 }];
  const { object, source, read } = setUp({ partitions: 1, bytesMax: 64 * kib, aborted });
  const random = seededRandom(testSeed);
  for (const from of [19, 20, 150, 151, ...Array.from({ length: 50 }, () => random.next() * object.endOffset)]) {
    const offset = Math.floor(from);
    const result = await read(source, offset, 1);
    const expected = [offset, offset + 1, offset >= 20 && offset <= 150 ? aborted : []];
    assert.deepEqual([result.baseOffset, result.nextOffset, result.aborted], expected);
  }
});
