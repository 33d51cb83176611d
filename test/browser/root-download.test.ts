/** What a bundler takes from `@fleetmq/client`, whose `connect` must cost nothing unless it is imported. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { build } from 'esbuild';

/** The classes, types, codecs and errors, without any `connect`. */
const withoutConnect = '../../packages/client/src/index.ts';

async function bundle(contents, options = {}) {
  const { metafile } = await build({
    stdin: { contents, resolveDir: import.meta.dirname, loader: 'ts' },
    bundle: true,
    minify: true,
    format: 'esm',
    outdir: '.',
    metafile: true,
    write: false,
    ...options,
  });
  const firstFiles = new Set(['stdin.js']);
  for (const name of firstFiles) {
    for (const { kind, path, external } of metafile.outputs[name].imports) {
      if (kind === 'import-statement' && !external) firstFiles.add(path);
    }
  }
  const outputs = [...firstFiles].map((name) => metafile.outputs[name]);
  const inputs = outputs.flatMap((output) => Object.entries(output.inputs));
  return {
    bytes: outputs.reduce((sum, { bytes }) => sum + bytes, 0),
    modules: inputs.filter(([, { bytesInOutput }]) => bytesInOutput > 0).map(([path]) => path),
  };
}

for (const splitting of [false, true]) {
  test(`a page that imports only errors and types pays nothing for connect (splitting: ${splitting})`, async (t) => {
    const page = (entry) => `export { type Client, DomainError, isDomainError, JobError } from '${entry}';`;
    const root = await bundle(page('@fleetmq/client'), { splitting });
    const baseline = await bundle(page(withoutConnect), { splitting });
    t.diagnostic(`${root.bytes} bytes, and ${baseline.bytes} without connect`);
    assert.deepEqual(root.modules.sort(), baseline.modules.sort());
    assert.ok(root.bytes <= baseline.bytes, `${root.bytes} bytes instead of ${baseline.bytes}`);
  });
}

for (const [platform, expected] of Object.entries({ browser: 'web.ts', node: 'node.ts' })) {
  test(`a bundle for ${platform} has only that platform's connect`, async () => {
    const { modules } = await bundle("export { connect } from '@fleetmq/client';", { platform });
    const clients = modules.flatMap((path) => /client\/src\/((?:web|node)\.ts)$/.exec(path)?.[1] ?? []);
    assert.deepEqual(clients, [expected]);
  });
}
