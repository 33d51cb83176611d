/** Both web clients and their dependencies need nothing newer than Safari 16.0, Chrome 105 and Firefox 104. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startFleet } from '@fleetmq/testkit';
import { build, transform } from 'esbuild';
import { launchChromium, needsChromium } from './testing/chromium.ts';
import { newTab } from './testing/new-tab.ts';
import { servePage } from './testing/serve-page.ts';

const target = ['safari16', 'chrome105', 'firefox104'];
/** The built-ins that at least one of them lacks. A name that begins with a dot is a method of several classes. */
const newer = `
  URL.canParse URL.parse Promise.withResolvers Promise.try AbortSignal.any Array.fromAsync Map.groupBy Object.groupBy Error.isError
  RegExp.escape JSON.rawJSON Math.sumPrecise Response.json ReadableStream.from Uint8Array.fromBase64 Uint8Array.fromHex
  DisposableStack AsyncDisposableStack SuppressedError CompressionStream DecompressionStream TextDecoderStream TextEncoderStream
  Float16Array Temporal Iterator requestIdleCallback scheduler
  .toSorted .toReversed .toSpliced .with .isWellFormed .toWellFormed .union .intersection .difference .symmetricDifference
  .isSubsetOf .isSupersetOf .isDisjointFrom .transfer .transferToFixedLength .resize .toBase64 .toHex .setFromBase64
  .getOrInsert .getOrInsertComputed .getSetCookie`
  .trim()
  .split(/\s+/);
/** Uses that check for the built-in first, that only servers reach, or that name something else. */
const harmless = [
  /hasBuiltIn \? \w+\.isWellFormed/,
  /buffers\.splice\(0, count\)\) buffer\.transfer/,
  /(context|contextApi|ContextManager\(\))\.with\(/,
  // A worker tries these to find out what its platform shows of a signal's uses.
  /\(signal\) => (\(\) => |readerOf\d*\()AbortSignal\.any/,
  // The bundler labels each module with the name of its file.
  /^ {2}"[\w/.-]+\.ts"\(\) \{$/,
];

const { outputFiles } = await build({
  stdin: {
    contents: ['web', 'page', 'tracing'].map((name) => `export * as ${name} from '@fleetmq/client/${name}';`).join(''),
    resolveDir: import.meta.dirname,
  },
  bundle: true,
  format: 'esm',
  write: false,
});
const [{ text: bundle }] = outputFiles;

test('the bundle has no syntax that would have to be rewritten for them', async () => {
  // They have property escapes, which esbuild counts only with the latest version of Unicode.
  const supported = { 'regexp-unicode-property-escapes': true };
  const [old, current] = await Promise.all([transform(bundle, { target, supported }), transform(bundle)]);
  const currentLines = new Set(current.code.split('\n'));
  assert.deepEqual(
    old.code
      .split('\n')
      .filter((line) => !currentLines.has(line))
      .slice(0, 5),
    [],
  );
});

test('the bundle names no newer built-in', () => {
  const names = newer.map((name) => (name.startsWith('.') ? `\\${name}\\(` : `(?<![\\w.#"])${name}(?=[(.])`));
  const iteratorHelper = /\.(keys|values|entries)\(\)\.\w+\(/;
  const use = new RegExp([...names, iteratorHelper.source, /\(\?<[=!]/.source].join('|'));
  const code = bundle.split('\n').filter((line) => !/^\s*(\/\/|\/?\*)/.test(line));
  const uses = code.filter(
    (line) => use.test(line.replaceAll('.next(', '')) && !harmless.some((each) => each.test(line)),
  );
  assert.deepEqual(uses, []);
});

function removeBuiltIns(names: string[]): void {
  const classes = [Array, String, Set, Map, ArrayBuffer, Uint8Array, Object.getPrototypeOf(Uint8Array), Headers];
  for (const name of Object.getOwnPropertyNames(Iterator.prototype)) delete Iterator.prototype[name];
  for (const name of [Symbol.asyncIterator, 'values']) delete ReadableStream.prototype[name];
  for (const each of [Response, Blob]) delete each.prototype.bytes;
  delete URLSearchParams.prototype.size;
  for (const [owner, name] of names.map((each) => each.split('.'))) {
    if (name === undefined) delete globalThis[owner];
    else if (owner !== '') delete globalThis[owner][name];
    else for (const { prototype } of classes) delete prototype[name];
  }
  // The properties of the real one cannot be deleted.
  globalThis.Symbol = new Proxy(Symbol.bind(undefined), {
    get: (
      (real) => (_, name) =>
        /dispose$/i.test(String(name)) ? undefined : real[name]
    )(Symbol),
  });
}

async function openOldTab(t, program: string) {
  const stack = new AsyncDisposableStack();
  t.after(() => stack.disposeAsync());
  const fleet = stack.use(await startFleet({ controllers: 1, brokers: 1 }));
  const site = await servePage(new URL(program, import.meta.url));
  stack.defer(() => void site.server.close());
  const tab = await newTab(stack.use(await launchChromium()));
  await tab.addInitScript(removeBuiltIns, newer);
  await tab.goto(site.url);
  return { fleet, tab };
}

test('every feature works without them', needsChromium, async (t) => {
  const { fleet, tab } = await openOldTab(t, './live-page.ts');
  const results = await tab.evaluate(`(async () => {
    const client = await connect({ url: '${fleet.url}' });
    const count = async (source) => { let n = 0; for await (const _ of source) n++; return n; };
    await client.admin.topics.create('t', { partitions: 2 });
    await client.admin.topics.create('c', { config: { 'cleanup.policy': 'compact' } });
    await client.admin.topics.create('p');
    await client.admin.queues.create('q', { keepResultsMs: 60_000 });
    const table = await client.table('c', { value: codec.json() });
    await table.update('k', () => 7);
    for (const compression of ['none', 'lz4', 'snappy'])
      await client.producer({ compression }).send('t', 'é😀'.repeat(500), { key: 'k', headers: { h: 'v' } });
    await client.load('t', new Blob(['a,b\\n1,2']), { format: 'csv' });
    const queue = client.queue('q');
    queue.work(() => 'done');
    const all = { topic: 't', from: 'earliest', until: 'end' };
    const presence = client.presence('p', 'room', { subject: 'ann' });
    presence.set('here');
    const results = [
      typeof URL.canParse,
      table.get('k'),
      await queue.result(await queue.add('job')),
      await count(client.consumer({ ...all, group: 'g' })),
      await count(client.consumer({ ...all, onlyKeys: ['k'], from: { last: 2 } })),
      await count(client.query({ topic: 't' })),
      await client.producer().send('t', '\\ud800').then(() => 'stored', () => 'refused'),
      (await client.view({ topic: 't', onlyKeys: ['k'] }).load()).records.length,
      await new Promise((resolve) => presence.subscribe(({ members: [ann] }) => ann && resolve(ann.state))),
    ];
    await client.close();
    return results;
  })()`);
  assert.deepEqual(results, ['undefined', 7, 'done', 4, 2, 4, 'refused', 3, 'here']);
});

test('every feature of the small client works without them', needsChromium, async (t) => {
  const { fleet, tab } = await openOldTab(t, './small-page.ts');
  const { admin } = fleet.client;
  for (const name of ['t', 'p', 'chunks']) await admin.topics.create(name);
  await admin.queues.create('q', { streamTopic: 'chunks', keepResultsMs: 600_000 });
  await using _worker = fleet.client.queue('q').work((job) => job.write('é😀').then(() => 'done'));
  const results = await tab.evaluate(`(async () => {
    const client = await connect({ url: '${fleet.url}' });
    await client.producer().send('t', 'é😀', { key: 'k', headers: { h: 'v' }, signal: new AbortController().signal });
    const queue = client.queue('q');
    const job = await queue.add('job');
    const result = await queue.result(job, { onProgress() {} });
    const events = [];
    for await (const { chunk, result } of queue.stream(job)) events.push(chunk ?? result);
    const presence = client.presence('p', 'room', { subject: 'ann' });
    const hasState = (state) => new Promise((resolve) => presence.subscribe(({ members: [ann] }) => ann?.state === state && resolve()));
    for (const state of ['here', 'typing']) {
      presence.set(state);
      await hasState(state);
    }
    const results = [
      typeof URL.canParse,
      result,
      events,
      await client.producer().send('t', '\\ud800').then(() => 'stored', () => 'refused'),
      (await client.view({ topic: 't', onlyKeys: ['k'], perKey: true, value: codec.string }).load()).records[0].value,
    ];
    await client.close();
    return results;
  })()`);
  assert.deepEqual(results, ['undefined', 'done', ['é😀', 'done'], 'refused', 'é😀']);
});
