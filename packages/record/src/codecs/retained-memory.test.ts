/** The addons' allocator keeps freed buffers for each thread, which no count of the heap or of buffers shows. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';

const program = (name) => `
  import { setImmediate } from 'node:timers/promises';
  import { ${name} as codec } from '${new URL('./node.ts', import.meta.url)}';
  const plain = Buffer.from(Array.from({ length: 8_000 }, (_, n) => String(Math.sin(n)).padEnd(120)).join());
  const packed = codec.compress(plain);
  const chosen = packed.length >= codec.background?.decompressFrom ? codec.background : codec;
  const before = process.memoryUsage.rss();
  for (let count = 0; count < 400; count++) await setImmediate(await chosen.decompress(packed, plain.length));
  console.log(String((process.memoryUsage.rss() - before) / 2 ** 20));
`;

for (const name of ['lz4', 'snappy']) {
  test(`${name} does not keep what it has decompressed in a process with a server's thread pool`, () => {
    const env = { ...process.env, UV_THREADPOOL_SIZE: '16' };
    const grownMiB = Number(execFileSync(process.execPath, ['--input-type=module', '-e', program(name)], { env }));
    assert.ok(grownMiB < 200, `the process has grown by ${grownMiB} MiB`);
  });
}
