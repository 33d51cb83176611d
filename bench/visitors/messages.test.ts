import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createMessage, Inbox } from './messages.ts';

test('an inbox accepts only the next message of its room', () => {
  const inbox = new Inbox('lobby', 7);
  inbox.accept(createMessage('lobby', 7, 200));
  assert.throws(() => inbox.accept(createMessage('lobby', 7, 200)), /lobby 8/);
  assert.throws(() => inbox.accept(createMessage('lobby', 9, 200)), /lobby 8/);
  assert.throws(() => inbox.accept(createMessage('other', 8, 200)), /lobby 8/);
  inbox.accept(createMessage('lobby', 8, 200));
});
