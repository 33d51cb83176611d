/**
 * Compares a follower with a plain array while leaders overwrite its log, snapshots replace it, the host compacts it,
 * and its writes and applies complete late.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type { Entry, MessageType } from '../index.ts';
import { settledFollower } from './testing/test-node.ts';
import { entry, type Fields, snapshot } from './testing/values.ts';

class Model {
  readonly node = settledFollower({ maxCommittedSizePerReady: 40 });
  /** The entry at each index from 10 onward, including those that the node has only as part of a snapshot. */
  readonly #log: Entry[] = [entry(1, 10)];
  #term = 2;
  #commit = 10;

  get #last(): Entry {
    return this.#log[this.#log.length - 1];
  }

  append(count: number): void {
    const { index, term } = this.#last;
    const entries = this.#extend(count);
    this.#send('MsgApp', { index, logTerm: term, entries });
  }

  /** A new leader replaces up to `count` uncommitted entries with one of its own. */
  overwrite(count: number): void {
    this.#term++;
    this.#log.length = Math.max(this.#commit, this.#last.index - count) - 9;
    this.append(1);
  }

  commit(count: number): void {
    this.#commit = Math.min(this.#commit + count, this.#last.index);
    this.#send('MsgHeartbeat', { commit: this.#commit });
  }

  sendSnapshot(count: number): void {
    this.#extend(count);
    this.#commit = this.#last.index;
    this.#send('MsgSnap', { snapshot: snapshot(this.#term, this.#commit) });
  }

  compact(): void {
    const { storage, status } = this.node;
    if (status.applied >= storage.firstIndex()) storage.compact(status.applied);
  }

  check(): void {
    const { commit, lastIndex, applied } = this.node.status;
    assert.deepEqual({ commit, lastIndex }, { commit: this.#commit, lastIndex: this.#last.index });
    assert.ok(applied <= commit);
    for (const done of this.node.applied) assert.deepEqual(done, this.#log[done.index - 10]);
  }

  /** Completes all work, after which storage must equal the model, and everything committed must be applied. */
  finish(): void {
    const { storage } = this.node;
    const rejections = this.node.drain().filter(({ reject }) => reject);
    assert.deepEqual(rejections, []);
    this.check();
    assert.equal(this.node.status.applied, this.#commit);
    const first = storage.firstIndex();
    assert.deepEqual(storage.entries(first, storage.lastIndex() + 1, Infinity), this.#log.slice(first - 10));
  }

  #extend(count: number): Entry[] {
    const first = this.#last.index + 1;
    const entries = Array.from({ length: count }, (_, offset) => entry(this.#term, first + offset, `of ${this.#term}`));
    this.#log.push(...entries);
    return entries;
  }

  #send(type: MessageType, fields: Fields): void {
    assert.equal(this.node.step(type, { ...fields, term: this.#term }), undefined);
  }
}

const actions: Record<string, (model: Model, count: number) => unknown> = {
  append: (model, count) => model.append(count),
  overwrite: (model, count) => model.overwrite(count),
  commit: (model, count) => model.commit(count),
  snapshot: (model, count) => model.sendSnapshot(count),
  compact: (model) => model.compact(),
  ready: ({ node }) => node.takeReady(),
  write: ({ node }) => node.finishWrite(),
  apply: ({ node }) => node.finishApply(),
};
const frequent = ['append', 'commit', 'ready', 'write', 'apply'];
const step = fc.tuple(
  fc.constantFrom(...Object.keys(actions), ...frequent, ...frequent),
  fc.integer({ min: 1, max: 4 }),
);

test('a follower stores and applies exactly the log of its leaders', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
      const model = new Model();
      for (const [name, count] of steps) {
        actions[name](model, count);
        model.check();
      }
      model.finish();
    }),
    { numRuns: 300 },
  );
});
