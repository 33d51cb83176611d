import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { MetadataImage } from '@fleetmq/metadata';
import { createMessage, emptyConfState, type Message } from '@fleetmq/raft';
import { type LogIndex, silentLogger, type Term, tableChecksum } from '@fleetmq/shared';
import { nodeClock, nodeTimers } from '@fleetmq/shared/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { noMembership } from '../../domain/membership.ts';
import { durableFilesAfter, MemoryDisk } from '../../testing/memory-disk.ts';
import { encodeMembership } from '../../wire/membership.ts';
import { encodeImage } from '../../wire/snapshot.ts';
import { StateMachine } from '../metadata/state-machine.ts';
import { DiskRaftStorage } from '../storage/raft-storage.ts';
import { RaftDriver, type RaftDriverOptions } from './raft-driver.ts';

function openStorage(disk: MemoryDisk, voters: readonly number[]): Promise<DiskRaftStorage> {
  const confState = { ...emptyConfState, voters };
  const data = encodeImage(new MetadataImage());
  const first = { index: 1 as LogIndex, term: 1 as Term, confState, data };
  return DiskRaftStorage.open({ disk, folder: 'raft', checksum: tableChecksum, logger: silentLogger, first });
}

interface TestDriver extends AsyncDisposable {
  readonly driver: RaftDriver;
  readonly stateMachine: StateMachine;
  /** The messages sent to other nodes. */
  readonly sent: readonly Message[];
}

async function openDriver(
  disk: MemoryDisk,
  voters: readonly number[],
  failpoint?: RaftDriverOptions['failpoint'],
): Promise<TestDriver> {
  const storage = await openStorage(disk, voters);
  const stateMachine = new StateMachine(storage.currentSnapshot());
  const sent: Message[] = [];
  const driver = new RaftDriver({
    raft: { id: 1, random: () => 0.5, electionTicks: 10 },
    storage,
    stateMachine,
    clock: nodeClock,
    timers: nodeTimers,
    logger: silentLogger,
    tickMs: 10,
    snapshotEntries: 1_000,
    send: (message) => sent.push(message),
    onLeadership: () => undefined,
    onReadState: () => undefined,
    onFatal: (error) => assert.fail(String(error)),
    failpoint,
  });
  return {
    driver,
    stateMachine,
    sent,
    async [Symbol.asyncDispose]() {
      await driver.stop();
      await storage.close();
    },
  };
}

describe('the Raft driver', () => {
  test('a membership change is known to be committed after a crash just as it takes effect', async () => {
    const disk = new MemoryDisk();
    await using opened = await openDriver(disk, [1]);
    const { driver, stateMachine } = opened;
    let durable: ReturnType<typeof durableFilesAfter> | undefined;
    let changedAt = 0;
    stateMachine.addListener({
      onApplied: ({ index, type }) => {
        if (type === 'EntryNormal') return;
        changedAt = index;
        durable = durableFilesAfter(disk.journal);
      },
    });
    driver.start();
    await waitFor('a leader', () => driver.leadership.role === 'StateLeader' && stateMachine.appliedIndex > 1);
    const context = encodeMembership(noMembership);
    driver.proposeConfChange({ kind: 'one-step', type: 'ConfChangeAddLearnerNode', nodeId: 2, context });
    await waitFor('the change', () => durable !== undefined);

    const recovered = await openStorage(new MemoryDisk(durable), [1]);
    assert.ok(changedAt > 1);
    assert.equal(recovered.initialState().hardState.commit, changedAt);
    await recovered.close();
  });

  test('a quiet node grants votes despite a recent leader heartbeat, and does not campaign', async () => {
    await using opened = await openDriver(new MemoryDisk(), [1, 2]);
    const { driver, sent } = opened;
    const term = 5 as Term;
    driver.start();
    driver.quiet();
    driver.step(createMessage('MsgHeartbeat', { from: 2, to: 1, term }));
    const question = { from: 2, to: 1, term: 6 as Term, index: 1 as LogIndex, logTerm: 1 as Term };
    await waitFor('a vote', () => {
      driver.step(createMessage('MsgPreVote', question));
      return sent.some(({ type, reject }) => type === 'MsgPreVoteResp' && !reject);
    });
    assert.ok(sent.every(({ type }) => type !== 'MsgPreVote' && type !== 'MsgVote'));
  });

  test('a quiet node that is given leadership anyway sends heartbeats', async () => {
    await using opened = await openDriver(new MemoryDisk(), [1, 2]);
    const { driver, sent } = opened;
    driver.start();
    driver.quiet();
    driver.step(createMessage('MsgTimeoutNow', { from: 2, to: 1, term: 5 as Term }));
    await waitFor('a request for a vote', () => sent.some(({ type }) => type === 'MsgVote'));
    driver.step(createMessage('MsgVoteResp', { from: 2, to: 1, term: 6 as Term }));
    await waitFor('a heartbeat', () => sent.some(({ type }) => type === 'MsgHeartbeat'));
  });

  test('a new term is not sent before it is durable', async () => {
    const disk = Promise.withResolvers<void>();
    await using opened = await openDriver(new MemoryDisk(), [1, 2], (point) =>
      point === 'before-persist' ? disk.promise : undefined,
    );
    const { driver, sent } = opened;
    const term = 6 as Term;
    driver.start();
    driver.step(createMessage('MsgHeartbeat', { from: 2, to: 1, term }));
    await waitFor('the term', () => driver.leadership.term === term);
    assert.equal(driver.status().term, term);
    assert.equal(driver.durableTerm, 1);
    assert.deepEqual(sent, []);

    disk.resolve();
    await waitFor('an answer', () => sent.length > 0);
    assert.equal(driver.durableTerm, term);
  });
});
