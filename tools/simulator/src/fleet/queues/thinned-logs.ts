/** Reads the main queue's records from every replica's disk, to judge what compaction has removed behind parked jobs. */
import type { Replica } from '@fleetmq/broker/sim';
import type { BrokerSeat } from '../broker-seat.ts';
import { recordsOf } from '../checks/committed.ts';
import { queueName } from '../world.ts';
import type { QueueContext } from './context.ts';
import type { TrackedJob } from './ledger.ts';

const lookEveryMs = 1_000;

export class ThinnedLogs {
  readonly #context: QueueContext;
  readonly #seats: readonly BrokerSeat[];
  #lookAtMs = 0;

  constructor(context: QueueContext, seats: readonly BrokerSeat[]) {
    this.#context = context;
    this.#seats = seats;
  }

  /** Call this after every event. */
  look(): void {
    const { world, ledger } = this.#context;
    const { nowMs } = world.scheduler.time;
    if (nowMs < this.#lookAtMs) return;
    this.#lookAtMs = nowMs + lookEveryMs;
    for (const [seat, replica] of this.#replicas()) {
      if (!replica.isThinned) continue;
      world.counts.add('jobs: thinned logs read');
      const stored = new Set(this.#jobsOn(seat, replica));
      const job = ledger.needed(replica.partition, replica.state.highWatermark).find((each) => !stored.has(each));
      if (job !== undefined) ledger.fail('no unfinished job is thinned', job, `broker ${seat.id} lacks its record`);
    }
  }

  /** Describes a job that had completed at this time, and that is still on a disk. */
  leftover(completedMs: number): string | undefined {
    for (const [seat, replica] of this.#replicas()) {
      const job = this.#jobsOn(seat, replica).find((each) => each.completionConfirmedMs <= completedMs);
      if (job !== undefined) return `broker ${seat.id} still has the completed job ${job.name} in ${replica.name}`;
    }
    return undefined;
  }

  #jobsOn({ memory }: BrokerSeat, replica: Replica): TrackedJob[] {
    return [...recordsOf(memory, replica)].map(({ value }) => this.#context.ledger.jobOf(value));
  }

  *#replicas(): Generator<[BrokerSeat, Replica]> {
    for (const seat of this.#seats) {
      for (const replica of seat.isDamaged ? [] : (seat.life?.node?.partitions.all() ?? [])) {
        const isOpen = replica.log !== undefined && replica.failure === undefined && !replica.isBusy;
        if (isOpen && replica.topic === queueName) yield [seat, replica];
      }
    }
  }
}
