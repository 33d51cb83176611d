/** What a page downloads when its bundler splits the client's code. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { basename } from 'node:path';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { connect } from '@fleetmq/client/node';
import { startTestFleet } from '@fleetmq/testkit';
import { build } from 'esbuild';
import { launchChromium, needsChromium } from './testing/chromium.ts';
import { newTab } from './testing/new-tab.ts';

const { outputFiles, metafile } = await build({
  stdin: {
    contents: "import { codec, connect } from '@fleetmq/client/web'; Object.assign(window, { codec, connect });",
    resolveDir: import.meta.dirname,
  },
  bundle: true,
  splitting: true,
  minify: true,
  format: 'esm',
  outdir: '.',
  metafile: true,
  write: false,
});
const files = new Map(outputFiles.map(({ path, contents }) => [basename(path), contents]));
const firstFiles = new Set(['stdin.js']);
for (const name of firstFiles) {
  for (const { kind, path } of metafile.outputs[name].imports) if (kind === 'import-statement') firstFiles.add(path);
}

test('the first download has at most 147.5 KB gzipped', () => {
  const bytes = [...firstFiles].reduce((sum, name) => sum + gzipSync(files.get(name)).length, 0);
  assert.ok(bytes <= 147_500, `${bytes} bytes in ${firstFiles.size} files: see packages/client/src/rpc/parts.ts`);
});

test('consumers need nothing more, and other calls fetch their code or say why not', needsChromium, async () => {
  await using fleet = await startTestFleet({ controllers: 1, brokers: 1 });
  await using writer = await connect({ url: fleet.url });
  await writer.admin.topics.create('t', { partitions: 1 });
  for (const compression of ['none', 'lz4', 'snappy', 'zstd']) {
    await writer.producer({ compression }).send('t', 'v'.repeat(1000));
  }
  let served: Pick<Set<string>, 'has'> = firstFiles;
  const requested = new Set();
  await using server = createServer(({ url }, response) => {
    const name = url.slice(1);
    if (!files.has(name)) return response.end('<!doctype html><script type="module" src="stdin.js"></script>');
    requested.add(name);
    return response.writeHead(served.has(name) ? 200 : 503, { 'content-type': 'text/javascript' }).end(files.get(name));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  await using browser = await launchChromium();
  const tab = await newTab(browser);
  await tab.goto(`http://127.0.0.1:${server.address().port}/`);
  const run = (body) => tab.evaluate(`connect({ url: '${fleet.url}' }).then(async (client) => { ${body} })`);

  for (const group of ['', "group: 'g'"]) {
    const consumer = `client.consumer({ topic: 't', from: 'earliest', until: 'end', ${group} })`;
    assert.equal(await run(`return (await Array.fromAsync(${consumer})).length`), 4);
  }
  assert.deepEqual(requested, firstFiles);
  await assert.rejects(
    run('await client.admin.topics.list({ timeoutMs: 5000 })'),
    /cannot load the client's admin code .*reload the page/,
  );

  served = files;
  // Some browsers remember a failed import.
  await tab.reload();
  const results = await run(`
    await client.admin.queues.create('q', { keepResultsMs: 60_000 });
    await client.admin.topics.create('c', { config: { 'cleanup.policy': 'compact' } });
    const queue = client.queue('q');
    queue.work(() => 'done');
    const table = await client.table('c', { value: codec.json() });
    await table.set('k', 7);
    await client.load('t', new Blob(['a,b\\n1,2']), { format: 'csv' });
    const records = await client.query({ topic: 't' }).toArray();
    return [await queue.result(await queue.add('job')), table.get('k'), records.length];`);
  assert.deepEqual(results, ['done', 7, 5]);

  // A page's first send survives an outage, although its code has not been downloaded yet.
  await tab.reload();
  await run('window.client = client');
  await tab.context().setOffline(true);
  await tab.waitForFunction('!navigator.onLine');
  const failed = tab.waitForEvent('requestfailed');
  const sent = tab.evaluate("client.producer().send('t', 'v').then(({ offset }) => offset)");
  await failed;
  await tab.context().setOffline(false);
  assert.equal(await sent, 5);
});
