import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shimCommand } from './shim-command.ts';

test('quotes the words that the shell of Windows would split', (t) => {
  t.mock.property(process, 'platform', 'win32');
  assert.deepEqual(shimCommand('npm', ['pack', 'C:\\Ada Lovelace\\', 'R&D', 'a"b', ''], { cwd: '.' }), [
    'npm pack "C:\\Ada Lovelace\\\\" "R&D" "a""b" ""',
    [],
    { cwd: '.', shell: true },
  ]);
});
