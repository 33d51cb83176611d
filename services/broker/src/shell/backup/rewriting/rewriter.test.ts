/** Runs a leader's rounds on a real log, and counts what rewriting reads and uploads. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openLog } from '@fleetmq/log';
import { MemoryDisk } from '@fleetmq/log/testing';
import { BatchBuilder, defaultBatchLimits, erasureBatch, validateProduced } from '@fleetmq/record';
import { DomainError, seededRandom } from '@fleetmq/shared';
import { nodeChecksum as checksum } from '@fleetmq/shared/node';
import { formatPoint } from '../../../domain/backup/names.ts';
import { emptyPosition, rangeOf } from '../../../domain/backup/position.ts';
import { Archive } from '../../store/archive.ts';
import { readRanges } from '../../store/range-reader.ts';
import { Uploader } from '../rounds/uploader.ts';
import { Rewriter } from './rewriter.ts';

const { signal } = new AbortController();
const dayMs = 86_400_000;
const ref = { topicId: 'a'.repeat(32), partition: 0 };
const timers = { after: () => ({ cancel: () => undefined }) };

async function leader(config) {
  const log = await openLog({ disk: new MemoryDisk(), folder: 't', checksum, timers, config: {} });
  return new Leader(log, config);
}

class Leader {
  objects = new Map();
  notes = [];
  cost = { gets: 0, lists: 0, putBytes: [], readBytes: 0 };
  position = emptyPosition(ref);
  round = 0;
  nowMs = dayMs;
  corruptOffset = -1;

  constructor(log, config) {
    this.log = log;
    const read = log.read.bind(log);
    log.read = async (request) => {
      if (request.from === this.corruptOffset) throw new DomainError('CORRUPT_LOG', 'its log is corrupt');
      const answer = await read(request);
      this.cost.readBytes += answer.bytes.length;
      return answer;
    };
    this.replica = {
      ...ref,
      name: 't/0',
      config: { segmentBytes: 1, segmentMs: dayMs, ...config },
      state: { leader: { leaderEpoch: 1, highWatermark: Number.POSITIVE_INFINITY } },
      openLog: () => log,
      onReadFailure: () => undefined,
    };
    const clock = { wallMs: () => this.nowMs, monotonicMs: () => 0 };
    const conditions = { note: ({ message }) => this.notes.push(message) };
    const rewriter = new Rewriter({
      clock,
      checksum,
      conditions,
      periodMs: () => dayMs,
    });
    const budgets = { limits: { bytes: 65_536, ageMs: dayMs }, budgetMs: 1, baseBudgetMs: 1 };
    const partitions = { find: () => this.replica };
    this.uploader = new Uploader({ clock, partitions, rewriter, random: seededRandom(1), ...budgets });
    this.archive = new Archive(this.#store(), 'c', checksum);
    const point = { term: 1, round: 1, parentTerm: 0, parentRound: 0, edition: 1, timeMs: 1, isComplete: true };
    this.objects.set(`c/points/${formatPoint(point)}`, Buffer.alloc(0));
  }

  #store() {
    return {
      put: async (key, pieces) => {
        this.objects.set(key, Buffer.concat(pieces));
        this.cost.putBytes.push(this.objects.get(key).length);
      },
      get: async (key) => {
        this.cost.gets++;
        return this.objects.get(key);
      },
      list: async (prefix) => {
        this.cost.lists++;
        return [...this.objects].flatMap(([key, { length }]) => (key.startsWith(prefix) ? { key, size: length } : []));
      },
    };
  }

  async upload(stamp = {}) {
    const uploads = [{ position: this.position, leaderEpoch: 1, targetOffset: this.log.endOffset }];
    const [result] = await this.uploader.upload(
      this.archive,
      { term: 1, round: ++this.round, ...stamp },
      uploads,
      signal,
    );
    assert.equal(result.problem, '');
    this.position = { ...result.position, behindSinceMs: 0 };
  }

  async #append(batch) {
    this.log.appendAsLeader(batch, { leaderEpoch: 1, appendTimeMs: this.nowMs });
    await this.log.flush();
    await this.upload();
  }

  /** Writes a chunk, with a record of 1,000 bytes for each `key=value`, and a tombstone for each `key`. */
  write(...texts) {
    const builder = new BatchBuilder();
    for (const [key, value] of texts.map((text) => text.split('=')))
      builder.append(Buffer.from(`<${key}>`), value && Buffer.from(`<${value}>`.padEnd(1_000)), [], 1);
    return this.#append(validateProduced(builder.build({}, checksum).bytes, defaultBatchLimits, checksum));
  }

  async erase(key, fromOffset = 0, toOffset = this.log.endOffset) {
    await this.#append(erasureBatch({ key: Buffer.from(`<${key}>`), fromOffset, toOffset }));
  }

  /** Repeats the compaction until the tombstones are gone too. */
  async compact() {
    const request = { highWatermark: this.log.endOffset, deleteRetentionMs: 0, minLagMs: 0, maxLagMs: 0 };
    for (let pass = 0; pass < 4; pass++) await this.log.compact({ ...request, nowMs: ++this.nowMs });
  }

  /** Runs the next day's pass, and returns its cost. */
  async nextDay() {
    this.nowMs += dayMs;
    await this.log.applyErasures({ nowMs: this.nowMs, delayMs: 0, highWatermark: () => this.log.endOffset });
    this.replica.cleanTimeMs = this.nowMs;
    this.cost = { gets: 0, lists: 0, putBytes: [], readBytes: 0 };
    for (let round = 0; round < 3; round++) await this.upload();
    assert.equal(this.position.rewriting, false);
    return structuredClone(this.cost);
  }

  /** Returns those of the keys and values that a restore would read. */
  async restored(texts, position = this.position) {
    const reader = { archive: this.archive, history: await this.archive.history(signal), signal };
    const events = await Array.fromAsync(readRanges([rangeOf(position, this.round)], reader));
    const bytes = Buffer.concat(events.flatMap(({ frames }) => frames ?? []));
    return texts.filter((text) => bytes.includes(`<${text}>`));
  }
}

async function chat(chunkCount) {
  const chat = await leader({ isErasable: true });
  for (let index = 0; index < chunkCount; index++) await chat.write(`user${index}=secret${index}`, `bob=kept${index}`);
  await chat.nextDay();
  return chat;
}

test('one erased message a day reads, downloads and uploads only its chunk, and an idle day costs nothing', async () => {
  const year = await chat(365);
  for (const index of [3, 200, 364]) {
    await year.erase(`user${index}`, 2 * index, 2 * index + 1);
    const { position: before } = year;
    const { gets, putBytes, readBytes } = await year.nextDay();
    assert.deepEqual([gets, putBytes.length], [2, 1]);
    assert.ok(putBytes[0] < 1_300 && readBytes < 1_300, `${putBytes} bytes were uploaded, and ${readBytes} read`);
    const texts = [`secret${index}`, `kept${index}`];
    assert.deepEqual(await year.restored(texts), [`kept${index}`]);
    assert.deepEqual(await year.restored(texts, before), texts);
  }
  assert.deepEqual(await year.nextDay(), { gets: 0, lists: 0, putBytes: [], readBytes: 0 });
  assert.equal(year.position.cleanTimeMs, year.nowMs);
});

test('erasing a whole key reads the log once, and makes no request for the other chunks or their copies', async () => {
  const month = await chat(30);
  for (const key of ['user1', 'user2', 'user3']) {
    await month.erase(key);
    const { gets, putBytes, readBytes } = await month.nextDay();
    assert.deepEqual([gets, putBytes.length, readBytes], [2, 1, month.log.sizeBytes]);
  }
});

test("old rows leave although their gap spans several chunks, and a deleted row's tombstone stays", async () => {
  const table = await leader({ compacts: true });
  for (const text of ['ann=first', 'ann=second', 'bob=old', 'ann', 'bob=new']) await table.write(text);
  await table.compact();
  await table.nextDay();
  assert.deepEqual(await table.restored(['first', 'second', 'old', 'ann', 'new']), ['ann', 'new']);
});

const flipLastChunk = ({ objects }) => [...objects.values()].at(-1).fill(0, 500, 501);
for (const [name, corrupt, left] of [
  ['log', (leader) => Object.assign(leader, { corruptOffset: 2 }), ['kept0', 'kept1']],
  ['chunk', flipLastChunk, ['kept0']],
]) {
  test(`a corrupt ${name} is reported, replaces nothing, and holds up no other chunk`, async () => {
    const room = await chat(2);
    const { cleanTimeMs } = room.position;
    corrupt(room);
    for (const key of ['user0', 'user1']) await room.erase(key);
    assert.equal((await room.nextDay()).putBytes.length, 1);
    assert.deepEqual(await room.restored(['secret0', 'kept0', 'kept1']), left);
    assert.match(room.notes.join(), /may keep removed records of t\/0, because .* is corrupt/);
    assert.equal(room.position.cleanTimeMs, cleanTimeMs);
  });
}

test('rewritten chunks are not trusted after an overridden hold', async () => {
  const room = await chat(1);
  await room.erase('user0');
  await room.nextDay();
  const { series } = room.position;
  await room.upload({ term: 2, keepDiverged: true });
  assert.equal(room.position.series, series);
  await room.upload({ term: 3, keepDiverged: false });
  assert.notEqual(room.position.series, series);
});
