/** Defects that other systems had (docs/internals/named-cases.md): what controllers answer while their leaders change. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDomainError } from '@fleetmq/shared';
import type { Seat } from '../../controllers/seat.ts';
import { play } from '../../testing/play.ts';
import type { Stage } from '../stage.ts';

test('J22: a leader is paused with a read in hand, leaders change, it resumes: no answer is older than a finished write', async () => {
  await play(async (stage) => {
    for (let round = 1; round <= 6; round++) {
      const old = await leaderBut(stage, undefined);
      const { reads } = old.node;
      /** Undefined: it was refused. */
      const read = (): Promise<number | undefined> =>
        reads.read().catch((error: unknown) => {
          if (!isDomainError(error)) throw error;
          return undefined;
        });
      // Its question has left; most of the answers will find it paused, and wait for it.
      void read();
      await stage.pass(round / 2);
      stage.pauseController(old.seat);
      // The first that it takes when it goes on, before it hears of another leader.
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

/** Who leads and is not this controller. */
async function leaderBut(stage: Stage, other: Seat | undefined) {
  const find = () => stage.controllers.find((seat) => seat !== other && seat.life?.node?.leadership.isReady === true);
  await stage.until('a controller leads', () => find() !== undefined);
  const seat = find();
  assert.ok(seat?.life?.node !== undefined);
  return { seat, process: seat.life.process, node: seat.life.node };
}
