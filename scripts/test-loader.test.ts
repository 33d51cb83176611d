import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempDisposableSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';

test('a process uses earlier resolutions by directory and condition, or its bundle if it has one', () => {
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-resolve-'));
  const at = (path) => join(realpathSync(scratch.path), path);
  const sources = {
    'package.json': JSON.stringify({ type: 'module', imports: { '#x': { browser: './a/x.js', default: './x.js' } } }),
    'main.ts': "import x from '#x'; import y from './x.js'; import z from './a/z.js'; console.log(x, y, z);",
    'x.js': "export { default } from './x.cjs';",
    'x.cjs': "module.exports = require('./x.json');",
    'x.json': '"top"',
    'a/x.js': "export default 'nested';",
    'a/z.js': "export { default } from './x.js';",
  };
  for (const [path, text] of Object.entries(sources)) {
    mkdirSync(dirname(at(path)), { recursive: true });
    writeFileSync(at(path), text);
  }
  cpSync(new URL('./test-loader.mjs', import.meta.url), at('scripts/cache.mjs'));
  const directory = at('run');
  mkdirSync(directory);
  const file = join(directory, 'resolutions.json');
  const env = {
    NODE_OPTIONS: `--import=${pathToFileURL(at('scripts/cache.mjs'))}?${new URLSearchParams({ directory })}`,
  };
  const run = (...flags) => spawnSync(process.execPath, [...flags, at('main.ts')], { env, encoding: 'utf8' }).stdout;

  assert.equal(run(), 'top top nested\n');
  assert.equal(run(), 'top top nested\n');
  assert.equal(run('--conditions=browser'), 'nested top nested\n');
  writeFileSync(file, readFileSync(file, 'utf8').replaceAll('["a/x.js"', '["x.js"'));
  assert.equal(run(), 'top top top\n');

  writeFileSync(join(directory, 'main.ts'), 'console.log(import.meta.filename);');
  assert.equal(run(), `${at('main.ts')}\n`);
});
