import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadSqlite } from './sqlite.ts';

test('loading SQLite prints no warning, and later warnings still appear', (t) => {
  const { getBuiltinModule } = process;
  const emitWarning = t.mock.method(process, 'emitWarning', () => undefined);
  // The Node release that runs the tests no longer warns, so this imitates one that does.
  t.mock.method(process, 'getBuiltinModule', (name) => {
    process.emitWarning('SQLite is an experimental feature', 'ExperimentalWarning');
    return getBuiltinModule(name);
  });
  new (loadSqlite().DatabaseSync)(':memory:').close();
  process.emitWarning('another');
  assert.deepEqual(
    emitWarning.mock.calls.map((call) => call.arguments),
    [['another']],
  );
});
