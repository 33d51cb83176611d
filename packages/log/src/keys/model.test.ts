/** Compares lookups with a list of the committed records, while the log and the index's files change at random. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openBatch, viewRecords } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { DomainError, isDomainError, type Random, seededRandom, toOffset, WireReader } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/node';
import { testSeed } from '@fleetmq/shared/testing/seed';
import type { PartitionLog } from '../partition-log.ts';
import { at, folder, openTestLog, readAll } from '../testing/batches.ts';
import { budgetOf, buildFully, erasureMarker, indexOf, lookUpAll, select, sourceOf } from '../testing/key-index.ts';
import { compact, keyedBatch, recordsIn } from '../testing/keyed.ts';
import { MemoryDisk } from '../testing/memory-disk.ts';
import type { KeyIndex } from './key-index.ts';
import { storedKey } from './key-ranges.ts';
import type { LookupOrder } from './lookup.ts';
import type { FoundRecord } from './record-reader.ts';

interface Written {
  readonly offset: number;
  readonly key: string;
  readonly value: string;
  readonly timeMs: number;
  readonly erases?: readonly [number, number];
}

const long = 'b'.repeat(1100);
const keyPool = ['a', 'a', 'a', 'a', 'a/1', 'a/2', 'ab', 'b', 'c', 'c/1', 'c/2', 'c/3', 'é'];
const orders: readonly LookupOrder[] = ['oldest-first', 'newest-first', 'newest-per-key'];
const config = { segmentBytes: 4_000, indexIntervalBytes: 200, retentionMs: -1 };
const limits = { pageBytes: 64, tailBytes: 600, scanEntries: 40, largeFrameBytes: 200, searchPages: 6, openFiles: 3 };
const decode = (bytes: Uint8Array | undefined): string => new TextDecoder().decode(bytes);

class World {
  readonly #random: Random;
  #disk = new MemoryDisk();
  #log!: PartitionLog;
  #index!: KeyIndex;
  #written: Written[] = [];
  #transaction: Written[] = [];
  #producerEpoch = 0;
  #leaderEpoch = 1;
  #timeMs = 0;
  compared = 0;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  async open(): Promise<void> {
    this.#log = await openTestLog(this.#disk, config, { checksum: nodeChecksum });
    this.#index = indexOf(this.#disk, sourceOf(this.#log), { ...limits, cacheBytes: 4_000 });
  }

  async step(): Promise<void> {
    const often = [() => this.#append(), () => this.#check()];
    await this.#pick([
      ...often,
      ...often,
      ...often,
      () => this.#append(),
      () => this.#endTransaction(),
      () => this.#erase(),
      () => buildFully(this.#index),
      () => Promise.all([this.#check(), buildFully(this.#index), this.#check()]),
      () => this.#pick([this.#compact, this.#thin, this.#truncate, this.#delete]).call(this),
      () => this.#pick([this.#crash, this.#damage, this.#checkOnFullDisk]).call(this),
    ])();
    await this.#log.flush();
  }

  #below(end: number): number {
    return Math.floor(this.#random.next() * end);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#below(items.length)] as Item;
  }

  #key(): string {
    if (this.#below(40) === 0) return this.#pick(['', `${long}1`, `${long}2`]);
    return this.#below(5) === 0 ? `c/${this.#below(200)}` : this.#pick(keyPool);
  }

  #append(): void {
    const timeMs = ++this.#timeMs;
    const keys = Array.from({ length: this.#pick([1, 2, 30, 60]) }, () => this.#key());
    const records = keys.map((key) => ({ key, value: `v${this.#below(3)}`, timeMs }));
    const isTransactional = this.#below(6) === 0;
    const producer = { producerId: 7n, producerEpoch: this.#producerEpoch, baseSequence: this.#transaction.length };
    const codec = this.#below(4) === 0 ? nodeCodecs.get(1) : undefined;
    const options = isTransactional ? { ...producer, transactional: true, codec } : { codec };
    const batch = keyedBatch(
      records.map(({ key, value }) => `${key}=${value}`),
      options,
    );
    const { baseOffset } = this.#log.appendAsLeader(batch, at(timeMs, this.#leaderEpoch));
    const target = isTransactional ? this.#transaction : this.#written;
    target.push(...records.map((record, index) => ({ ...record, offset: baseOffset + index })));
  }

  #endTransaction(): void {
    const isAborted = this.#below(2) === 0;
    const end = { producerId: 7n, producerEpoch: ++this.#producerEpoch, isAborted };
    this.#log.endTransaction(end, at(++this.#timeMs, this.#leaderEpoch));
    if (!isAborted) this.#written.push(...this.#transaction);
    this.#transaction = [];
  }

  #erase(): void {
    const { key, offset: erased } = this.#pick(this.#written) ?? { key: '', offset: 0 };
    if (key === '' || erased >= this.#log.endOffset) return;
    const offset = this.#log.endOffset;
    const erases = this.#pick<[number, number]>([
      [erased, erased + 1],
      [0, erased + 1],
      [erased, offset],
    ]);
    this.#log.appendAsLeader(erasureMarker(key, ...erases), at(++this.#timeMs, this.#leaderEpoch));
    this.#written.push({ offset, key, value: 'marker', timeMs: this.#timeMs, erases });
  }

  async #compact(): Promise<void> {
    await compact(this.#log, { dirtyRatioMin: 0 });
    const left = new Set(recordsIn(await readAll(this.#log)).map(({ offset }) => offset));
    this.#written = this.#written.filter(({ offset, erases }) => erases !== undefined || left.has(offset));
  }

  /** The model leaves erased records out anyway. */
  async #thin(): Promise<void> {
    const highWatermark = (): number => this.#log.durableEndOffset;
    await this.#log.applyErasures({ nowMs: this.#timeMs, delayMs: 0, highWatermark, codecs: nodeCodecs });
  }

  /** Loses committed records without the index's knowledge, and continues in another epoch. */
  async #truncate(): Promise<void> {
    const log = this.#log;
    this.#endTransaction();
    const end = log.endOffset;
    for (let count = 0; count < 3; count++) {
      const texts = Array.from({ length: 20 }, () => `${this.#key()}=lost`);
      log.appendAsLeader(keyedBatch(texts), at(this.#timeMs, this.#leaderEpoch));
    }
    log.appendAsLeader(erasureMarker('a', 0, end), at(this.#timeMs, this.#leaderEpoch));
    await log.flush();
    await buildFully(this.#index);
    await log.truncateTo(end);
    this.#leaderEpoch++;
    for (let count = this.#below(6); count > 0; count--) this.#append();
  }

  async #delete(): Promise<void> {
    const { startOffset } = this.#log;
    const offset = toOffset(startOffset + this.#below(this.#index.source.stableEnd() - startOffset));
    await this.#log.advanceStartOffset(offset);
  }

  async #crash(): Promise<void> {
    const merging = buildFully(this.#index).catch((error: unknown) => assert.ok(isDomainError(error)));
    for (let turns = this.#below(400); turns > 0; turns--) await Promise.resolve();
    this.#disk = this.#disk.afterPowerLoss(() => this.#below(3) > 0);
    await merging;
    await this.open();
  }

  async #damage(): Promise<void> {
    await this.#index.close();
    const path = this.#pick(this.#disk.paths().filter((each) => each.endsWith('.keys'))) as string | undefined;
    const flip = (bytes: Uint8Array): Uint8Array => {
      const position = this.#below(bytes.length);
      return bytes.map((byte, index) => (index === position ? byte ^ 4 : byte));
    };
    const cut = (bytes: Uint8Array): Uint8Array => bytes.slice(0, this.#below(bytes.length));
    if (path === undefined || this.#below(4) === 0) await this.#disk.remove(path ?? `${folder}/keys`);
    else this.#disk.damage(path, this.#pick([flip, flip, cut]));
    this.#index = indexOf(this.#disk, sourceOf(this.#log), limits);
  }

  async #checkOnFullDisk(): Promise<void> {
    const error = new DomainError('DISK_FULL', 'the disk is full');
    this.#disk.intercept = ({ kind, path }) => (kind === 'write' && path.endsWith('.keys') ? { error } : undefined);
    await this.#check();
    this.#disk.intercept = undefined;
  }

  async #check(): Promise<void> {
    const keys = Array.from({ length: this.#below(3) }, () => this.#pick(keyPool));
    const prefixes = keys.length === 0 || this.#below(4) === 0 ? [this.#pick(['a', 'a/', 'b', 'c/', 'c/1', 'z'])] : [];
    const start = this.#log.startOffset;
    const end = this.#index.source.stableEnd();
    const from = this.#pick([start, start + this.#below(end - start)]);
    const to = this.#pick([end, from + this.#below(end - from)]);
    const query = { order: this.#pick(orders), limit: this.#pick([1, 3, 40, Number.POSITIVE_INFINITY]), from, to };
    const isSelected = (key: string) => keys.includes(key) || prefixes.some((prefix) => key.startsWith(prefix));
    const visible = this.#written.filter(({ key }) => isSelected(key));
    const nextBudget = () => budgetOf(this.#pick([3, 20, 1_000]), this.#pick([1, 25, 1_000]));
    const found = await lookUpAll(this.#index, { ...query, keys: select(keys, prefixes) }, nextBudget);
    assert.deepEqual(found.map(describe), expected(visible, query), JSON.stringify({ keys, prefixes, query }));
    this.compared += found.length;
  }
}

function describe({ key, offset, appendTimeMs, frame, isMarker }: FoundRecord): string {
  const reader = new WireReader(frame);
  reader.next();
  const batch = openBatch(reader.view());
  const [record, ...others] = viewRecords(batch);
  assert.deepEqual([batch.baseOffset, batch.header.appendTimeMs, others.length], [offset, appendTimeMs, 0]);
  return `${offset} ${decode(key)}=${isMarker ? 'marker' : decode(record?.value)} at ${appendTimeMs}`;
}

function expected(
  written: readonly Written[],
  { order, limit, from, to }: { order: LookupOrder; limit: number; from: number; to: number },
): string[] {
  const markers = written.filter(({ erases }) => erases !== undefined);
  const isErased = ({ key, offset }: Written): boolean =>
    markers.some(({ key: erased, erases: [low, high] = [0, 0] }) => erased === key && low <= offset && offset < high);
  const ascending = written
    .filter(({ offset }) => offset >= from && offset < to)
    .filter((each) => (each.erases === undefined ? !isErased(each) : order === 'oldest-first'))
    .sort((a, b) => a.offset - b.offset);
  const ordered = order === 'oldest-first' ? ascending : ascending.reverse();
  const groups = Map.groupBy(ordered, ({ key }) => (order === 'newest-per-key' ? key : ''));
  // Keys that differ only after their first 1,024 bytes are in the order of their digests.
  const rank = (key: string): Buffer => Buffer.from(storedKey(Buffer.from(key), nodeChecksum));
  return [...groups]
    .sort(([a], [b]) => Buffer.compare(rank(a), rank(b)))
    .flatMap(([, records]) => records.slice(0, limit))
    .map(({ offset, key, value, timeMs }) => `${offset} ${key}=${value} at ${timeMs}`);
}

test('lookups return what the model does, in every order', async () => {
  let compared = 0;
  for (let round = 0; round < 8; round++) {
    const world = new World(testSeed * 1_000 + round);
    await world.open();
    for (let step = 0; step < 150; step++) await world.step();
    compared += world.compared;
  }
  assert.ok(compared > 2_000, `only ${compared} records were compared`);
});
