/** Loads that the real code of 0.9.0 left unfinished resume at the same byte, and store each row once. */
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { LoadOptions } from '@fleetmq/client/node';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { assertLoaded } from '../load/testing/load.ts';
import { checkOut, hasCommit } from './testing/checkout.ts';

const release = '6f9300a9293927c5857a1671efd989a606da379c';
const skip = !hasCommit(release) && 'needs the git history';
const storedRows = 60;
const numbers = Array.from({ length: 100 }, (_, n) => n);
const values = numbers.map((n) => JSON.stringify({ n, text: 'Zoë, "📏"\nend' }));
const cell = '"Zoë, ""📏""\nend"';

interface SavedFile {
  readonly head: string;
  readonly rowOf: (n: number) => string;
  readonly options?: LoadOptions;
}

const csvFiles: Record<string, SavedFile> = {
  plain: { head: 'n,text\n', rowOf: (n) => `${n},${cell}\n` },
  titled: { head: '\ufeffPrices, May;\r\n;\r\nn;text\r\n', rowOf: (n) => `${n};${cell}\r\n;\r\n` },
  declared: { head: 'sep=^\nn^text\n', rowOf: (n) => `${n}^${cell}\n` },
  spaced: { head: 'n, text\n', rowOf: (n) => `${n}, ${cell}\n` },
  endings: { head: 'n\ttext\r', rowOf: (n) => `${n}\t${cell}${['\n', '\r\n', '\r'][n % 3]}` },
};
const gatewayFiles: Record<string, SavedFile> = {
  ...csvFiles,
  // A new load of this file is refused, because either of its first rows could be the header.
  ambiguous: { head: 'Report\nn, text\n', rowOf: (n) => `x${n}, ${cell}\n` },
};
const clientFiles: Record<string, SavedFile> = {
  ...csvFiles,
  utf16: { ...csvFiles.titled, options: { format: 'csv', encoding: 'utf-16le' } },
  ndjson: { head: '\ufeff', rowOf: (n) => `${values[n]}\r\n`, options: { format: 'ndjson' } },
};

function bytesOf({ head, rowOf, options }: SavedFile, rows = numbers.length): Buffer {
  return Buffer.from(head + numbers.slice(0, rows).map(rowOf).join(''), options?.encoding);
}

/** Sends CSV for the gateway to read, as a program in another language does. */
async function loadChunk(fleet: Fleet, topic: string, position: number, data: Buffer, last = false) {
  // This caller does not retry, so the broker must already know the topic.
  await fleet.client.admin.listOffsets(topic, 'latest');
  const header = { topic, format: 'csv', loadId: 'file' };
  const response = await fetch(`${fleet.url}/rustmq.streaming.StreamingService/LoadChunk`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'connect-protocol-version': '1' },
    body: JSON.stringify({ header, chunk: { position, data: data.toBase64() }, last }),
  });
  const progress = await response.json();
  assert.ok(response.ok, progress.message);
  return { position: Number(progress.position ?? 0), error: progress.errorMessage ?? '' };
}

function load(fleet: Fleet, topic: string, file: SavedFile, rows?: number) {
  return fleet.client.load(topic, bytesOf(file, rows), { format: 'csv', ...file.options, loadId: 'file' });
}

test('the checkpoints of 0.9.0 resume at the same byte', { skip }, async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'fleetmq-checkpoints-'));
  const options = { controllers: 1, brokers: 1, storage: { folder: join(directory.path, 'data') } };
  checkOut(release, join(directory.path, 'release'));
  const released = await import(join(directory.path, 'release/packages/testkit/src/index.ts'));
  {
    await using old: Fleet = await released.startFleet(options);
    for (const [name, file] of Object.entries(gatewayFiles)) {
      const position = bytesOf(file, storedRows).length;
      const intoNextRow = bytesOf(file, storedRows + 1).subarray(0, -8);
      await old.client.admin.topics.create(`gateway-${name}`, { partitions: 1 });
      const progress = await loadChunk(old, `gateway-${name}`, 0, intoNextRow);
      assert.deepEqual(progress, { position, error: '' }, name);
    }
    for (const [name, file] of Object.entries(clientFiles)) {
      await old.client.admin.topics.create(`client-${name}`, { partitions: 1 });
      await load(old, `client-${name}`, file, storedRows);
    }
  }

  await using fleet = await startFleet(options);
  for (const [name, file] of Object.entries(gatewayFiles)) {
    const topic = `gateway-${name}`;
    const bytes = bytesOf(file);
    const position = bytesOf(file, storedRows).length;
    assert.deepEqual(await loadChunk(fleet, topic, 0, bytes.subarray(0, 5)), { position, error: '' }, name);
    const end = await loadChunk(fleet, topic, position, bytes.subarray(position), true);
    assert.deepEqual(end, { position: bytes.length, error: '' }, name);
    const expected = name === 'ambiguous' ? values.map((json) => json.replace(/\d+/, '"x$&"')) : values;
    await assertLoaded(fleet.client, topic, expected);
  }
  await fleet.client.admin.topics.create('new', { partitions: 1 });
  const refused = await loadChunk(fleet, 'new', 0, bytesOf(gatewayFiles.ambiguous), true);
  assert.match(refused.error, /either a title or the header/);

  for (const [name, file] of Object.entries(clientFiles)) {
    const { earlierRecords } = await load(fleet, `client-${name}`, file);
    assert.equal(earlierRecords, storedRows, name);
    await assertLoaded(fleet.client, `client-${name}`, values);
  }
});
