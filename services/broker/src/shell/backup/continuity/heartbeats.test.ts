import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError, silentLogger, tableChecksum } from '@fleetmq/shared';
import { Archive } from '../../store/archive.ts';
import { Heartbeats } from './heartbeats.ts';

function setUp() {
  const keys = new Set();
  const store = {
    put: async (key) => keys.add(key),
    list: async () => [...keys].sort().map((key) => ({ key, size: 0 })),
    delete: async (some) => some.map((key) => keys.delete(key)),
  };
  let counter = 0;
  /** Starts a process on the disks that `notes` stands for. */
  function start(notes, { localId = 1, ids = [] } = {}) {
    const heartbeats = new Heartbeats({
      localId,
      archive: () => new Archive(store, 'cluster', tableChecksum),
      files: {
        write: async (_, name, note) => notes.set(name, [note]),
        readAll: async (_, name) => notes.get(name) ?? [],
      },
      clock: { wallMs: () => ++counter },
      random: { bytes: () => [ids.shift() ?? ++counter] },
      logger: silentLogger,
    });
    return {
      beat: async () => heartbeats.renew(await heartbeats.list(), 100),
      isAlone: async () => (await heartbeats.list()).foreign.length === 0,
    };
  }
  return { keys, store, start };
}

test('restarts, failovers and a failed write that lands late are not taken for a copy', async (t) => {
  const { keys, store, start } = setUp();
  const notes = new Map();
  const fail = () => Promise.reject(new DomainError('BACKUP_STORE_FAILED', 'timed out'));
  const { mock } = t.mock.method(store, 'put', fail, { times: 1 });
  await assert.rejects(start(notes).beat(), /timed out/);
  for (const localId of [1, 2, 1, 1]) await start(notes, { localId }).beat();
  assert.equal(keys.size, 2);
  keys.add(mock.calls[0].arguments[0]);
  assert.equal(await start(notes).isAlone(), true);
});

for (const [what, id] of [
  ['disks', 201],
  ['disks and the memory', 200],
]) {
  test(`a copy of the ${what} and its original keep seeing each other`, async () => {
    const { start } = setUp();
    const notes = new Map();
    const original = start(notes, { ids: [200] });
    await original.beat();
    const clone = start(new Map(notes), { ids: [id] });
    await clone.beat();
    for (const each of [original, original, original, clone, clone, clone]) {
      await each.beat();
      assert.deepEqual([await original.isAlone(), await clone.isAlone()], [false, false]);
    }
  });
}
