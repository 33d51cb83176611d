import assert from 'node:assert/strict';
import { test } from 'node:test';
import { processTerminal } from './terminal.ts';

test('a Ctrl-C that arrives from both the terminal and npm counts once', (context) => {
  const exit = context.mock.method(process, 'exit', () => undefined);
  const { interrupted } = processTerminal();
  process.emit('SIGINT', 'SIGINT');
  process.emit('SIGINT', 'SIGINT');
  assert.deepEqual([interrupted.aborted, exit.mock.callCount()], [true, 0]);
  process.emit('SIGTERM', 'SIGTERM');
  assert.deepEqual(exit.mock.calls[0]?.arguments, [130]);
});
