/** The client in a CommonJS program whose globals are those of another realm, as under jsdom. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { FakeCluster } from '../testing/fake-cluster.ts';

const program = `
  const [url, source] = process.argv.slice(1);
  const { runInNewContext } = require('node:vm');
  for (const name of ['Uint8Array', 'ArrayBuffer', 'Date']) globalThis[name] = runInNewContext(name);
  for (const name of ['setTimeout', 'setInterval']) {
    const start = globalThis[name];
    globalThis[name] = (...given) => Number(start(...given));
  }
  require(source + '/web.ts');
  const { connect, codec } = require(source + '/node.ts');
  (async () => {
    const client = await connect({ url });
    const values = ['text', Buffer.from('buffer'), runInNewContext('new Uint8Array([104, 105])'), 'x'.repeat(50_000)];
    for (const compression of ['none', 'lz4', 'snappy', 'zstd']) {
      const producer = client.producer({ compression, lingerMs: 0 });
      for (const value of values) await producer.send('t', value, { key: value, headers: { value } });
    }
    for await (const { value } of client.consumer({ topic: 't', from: 'earliest', until: 'end', value: codec.string })) {
      console.log(value.slice(0, 6));
    }
    await client.close({ timeoutMs: Infinity });
  })();`;

test('the client can be required, takes bytes of any realm, and prints no warning', async () => {
  await using cluster = await FakeCluster.start();
  const args = ['--input-type=commonjs', '-e', program, cluster.url, `${import.meta.dirname}/..`];
  const output = await promisify(execFile)(process.execPath, args, { timeout: 120_000 });
  assert.deepEqual({ ...output }, { stdout: 'text\nbuffer\nhi\nxxxxxx\n'.repeat(4), stderr: '' });
});
