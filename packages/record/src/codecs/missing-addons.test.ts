import assert from 'node:assert/strict';
import { createRequire, registerHooks } from 'node:module';
import { test } from 'node:test';
import * as web from './web.ts';

test('without addons, require() still loads all codecs, and browsers read their output', (t) => {
  const hooks = registerHooks({
    resolve(specifier, context, next) {
      if (['lz4-napi', 'snappy', 'zstd-napi'].includes(specifier)) throw new Error(`there is no ${specifier} here`);
      return next(specifier, context);
    },
  });
  t.after(() => hooks.deregister());
  const node = createRequire(import.meta.url)('./node.ts');
  assert.equal(node.zstdImplementation, 'node:zlib');
  // Only the addons can work in the background.
  assert.deepEqual([node.lz4.background, node.snappy.background], [undefined, undefined]);
  const bytes = Uint8Array.from({ length: 100_000 }, (_, at) => at % 251);
  for (const [id, codec] of node.nodeCodecs) {
    const carried = codec.compress(bytes);
    assert.deepEqual(codec.decompress(carried, bytes.length), bytes);
    assert.deepEqual(web.webCodecs.get(id)?.decompress(carried, bytes.length), bytes);
  }
  assert.equal(node.nodeCodecs.size, 3);
});
