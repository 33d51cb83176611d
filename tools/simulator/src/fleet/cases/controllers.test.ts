/** Bugs from other systems (docs/internals/named-cases.md): controller reads during leader changes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDomainError } from '@fleetmq/shared';
import type { Seat } from '../../controllers/seat.ts';
import { play } from '../../testing/play.ts';
import type { Stage } from '../stage.ts';

test('J22: a paused controller leader that resumes after being deposed serves no stale read', async () => {
  await play(async (stage) => {
    for (let round = 1; round <= 6; round++) {
      const old = await leaderBut(stage, undefined);
      const { reads } = old.node;
      /** Resolves with undefined if the read is rejected. */
      const read = (): Promise<number | undefined> =>
        reads.read().catch((error: unknown) => {
          if (!isDomainError(error)) throw error;
          return undefined;
        });
      // The leader requests confirmation of this read, and most responses queue up while it is paused.
      void read();
      await stage.pass(round / 2);
      stage.pauseController(old.seat);
      // On resuming, it handles these reads first, before it learns of the new leader.
      const late: Promise<number | undefined>[] = [];
      for (let i = 0; i < 3; i++) old.process.after(0, () => late.push(read()));
      await stage.pass(1);
      const next = await leaderBut(stage, old.seat);
      const set = new Map([['retention.ms', `${round}000000`]]);
      const { signal } = new AbortController();
      await next.node.topics.alterClusterConfig(
        { set, remove: [], expectedVersion: undefined },
        { signal, validateOnly: false },
      );
      const written = next.node.stateMachine.appliedIndex;
      old.process.resume();
      await stage.until('it has taken the reads', () => late.length === 3);
      for (const index of await Promise.all(late)) {
        assert.ok(index === undefined || index >= written, `a read saw ${index}, the write was ${written}`);
      }
    }
  });
});

/** Waits for a leader other than `other`. */
async function leaderBut(stage: Stage, other: Seat | undefined) {
  const find = () => stage.controllers.find((seat) => seat !== other && seat.life?.node?.leadership.isReady === true);
  await stage.until('a controller leads', () => find() !== undefined);
  const seat = find();
  assert.ok(seat?.life?.node !== undefined);
  return { seat, process: seat.life.process, node: seat.life.node };
}
