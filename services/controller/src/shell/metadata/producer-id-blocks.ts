/**
 * Allocates blocks of producer IDs to brokers.
 *
 * A controller cannot tell that it has started from an older copy of its data directory. It would then issue IDs that the
 * logs already know, and brokers would acknowledge a new producer's batches as duplicates without storing them. The first
 * allocation of each process therefore skips far ahead. The distance depends on the time, so that two starts from the same
 * copy get different IDs too.
 */
import type { Clock } from '@fleetmq/shared';
import type { BrokerLife, ProducerIdBlock } from '../../domain/commands.ts';
import type { Proposals } from '../raft/propose.ts';

const skippedMin = 1_000_000_000;
const skippedPerMs = 1_000;
/** The distances repeat after this time, which keeps the command's count within its 32 bits. */
const periodMs = 3_000_000;

export class ProducerIdBlocks {
  readonly #proposals: Pick<Proposals, 'propose'>;
  readonly #clock: Clock;
  #hasSkipped = false;

  constructor(proposals: Pick<Proposals, 'propose'>, clock: Clock) {
    this.#proposals = proposals;
    this.#clock = clock;
  }

  async allocate(life: BrokerLife, count: number, signal: AbortSignal): Promise<ProducerIdBlock> {
    const skipped = this.#hasSkipped ? 0 : skippedMin + skippedPerMs * Math.floor(this.#clock.wallMs() % periodMs);
    const command = { kind: 'allocate-producer-ids', ...life, count: skipped + count } as const;
    const { first } = await this.#proposals.propose(command, signal);
    this.#hasSkipped = true;
    return { first: first + BigInt(skipped), count };
  }
}
