/**
 * Decides in which order the feeds of one Watch call the brokers. A job's feed needs several calls before its first update, and
 * a page that cannot use UpdateWatch, as behind a proxy that buffers, replaces its Watch to add a feed. If all feeds advanced
 * together, a page that keeps adding feeds would lose that work each time, and none would ever finish.
 *
 * Invariant: the feeds in flight are served round-robin, and each round starts only one new feed. The latency of the first feeds
 * therefore does not depend on how many follow them.
 */
import { Semaphore } from '@fleetmq/shared';

type RunInTurn = <Result>(call: () => Promise<Result>) => Promise<Result>;

export class FeedTurns {
  readonly #permits: Semaphore;

  constructor(callsAtOnce: number) {
    this.#permits = new Semaphore(callsAtOnce);
  }

  /** Returns the function that runs one feed's calls. */
  addFeed(): RunInTurn {
    // The semaphore's owners take turns, and the first calls of all feeds have the same owner.
    let hasBegun = false;
    const run: RunInTurn = (call) => {
      const owner = hasBegun ? run : this;
      hasBegun = true;
      return this.#permits.run(call, owner);
    };
    return run;
  }
}
