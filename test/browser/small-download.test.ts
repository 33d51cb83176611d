/** What a page downloads for `@fleetmq/client/page`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';

const { outputFiles, metafile } = await build({
  stdin: { contents: "export * from '@fleetmq/client/page';", resolveDir: import.meta.dirname },
  bundle: true,
  splitting: true,
  minify: true,
  format: 'esm',
  outdir: '.',
  metafile: true,
  write: false,
});

test('the small client is one file of at most 20,480 bytes gzipped', (t) => {
  assert.equal(outputFiles.length, 1);
  const { length } = gzipSync(outputFiles[0].contents);
  t.diagnostic(`${length} bytes`);
  assert.ok(length <= 20_480, `${length} bytes`);
});

test('it has no protobuf runtime, and no generated messages', () => {
  const inputs = Object.entries(metafile.outputs['stdin.js'].inputs);
  const included = inputs.filter(([, { bytesInOutput }]) => bytesInOutput > 0).map(([path]) => path);
  assert.ok(included.some((path) => path.endsWith('watch/watch.ts')));
  assert.deepEqual(
    included.filter((path) => /protobuf|@connectrpc|_pb\./.test(path)),
    [],
  );
});
