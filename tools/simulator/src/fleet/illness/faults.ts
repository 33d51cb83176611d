/** Slow disks that last long enough for a demotion and a return, and closed connections that make a live broker look dead. */
import type { BrokerId, Random } from '@fleetmq/shared';
import type { Reference } from '../../controllers/reference.ts';
import { healthyDisk } from '../../disk.ts';
import { FaultTimes } from '../../fault-times.ts';
import type { BrokerSeat } from '../broker-seat.ts';
import { clientListener, type FleetWorld, internalListener } from '../world.ts';
import type { IllnessSeedPart } from './seed.ts';

export function slowDown({ counts, trace }: FleetWorld, seats: readonly BrokerSeat[], syncMs: number): void {
  counts.add(`fault: lasting slow disk of ${seats.length === 1 ? 'one broker' : 'all brokers'}`);
  trace.note(
    'fault: lasting slow disk',
    seats.map(({ id }) => id),
  );
  for (const { disk } of seats) disk.syncMs = syncMs;
}

export function speedUp(seats: readonly BrokerSeat[]): void {
  for (const { disk } of seats) disk.syncMs = healthyDisk().syncMs;
}

/** Closes the other brokers' connections to this one, as a restarted proxy would. */
export function closeConnections({ counts, trace, network, seed }: FleetWorld, id: number): void {
  counts.add('fault: closed connections');
  trace.note('fault: closed connections', [id]);
  for (let peer = 1; peer <= seed.brokers; peer++) network.reset(clientListener + peer, internalListener + id);
}

export interface IllnessParts extends Pick<IllnessSeedPart, 'slowDisks' | 'hasWrongSuspicions'> {
  readonly seats: readonly BrokerSeat[];
  readonly reference: Reference;
}

export class IllnessFaults {
  readonly #world: FleetWorld;
  readonly #parts: IllnessParts;
  readonly #random: Random;
  readonly #times: FaultTimes;

  constructor(world: FleetWorld, parts: IllnessParts) {
    this.#world = world;
    this.#parts = parts;
    this.#random = world.random('illness');
    this.#times = new FaultTimes(world, this.#random);
  }

  start(): void {
    const { slowDisks, hasWrongSuspicions, seats } = this.#parts;
    if (slowDisks !== undefined) this.#slowLater(slowDisks === 'all' ? seats : [this.#anySeat()], 0);
    if (hasWrongSuspicions) this.#times.start(8_000, () => this.#suspect(this.#anySeat()));
  }

  /** The fleet's healing repairs the disks and resumes the processes. */
  rest(): void {
    this.#times.end();
  }

  #slowLater(seats: readonly BrokerSeat[], delayMs: number): void {
    this.#times.after(delayMs + 5_000 * this.#random.next(), () => {
      slowDown(this.#world, seats, 150 + 350 * this.#random.next());
      this.#times.after(15_000 + 20_000 * this.#random.next(), () => {
        speedUp(seats);
        this.#slowLater(seats, 40_000);
      });
    });
  }

  /** The broker also pauses, but too briefly for its session to expire. */
  #suspect({ id, life }: BrokerSeat): void {
    const { seed, counts } = this.#world;
    const isFenced = (): boolean => this.#parts.reference.image.broker(id as BrokerId)?.state === 'fenced';
    if (life === undefined || life.process.isPaused || isFenced()) return;
    life.process.pause();
    closeConnections(this.#world, id);
    this.#times.after((seed.sessionTimeoutMs - seed.brokerHeartbeatMs) * this.#random.next(), () => {
      if (life.process.isAlive && isFenced()) counts.add('live brokers fenced while suspected');
      life.process.resume();
    });
  }

  #anySeat(): BrokerSeat {
    const { seats } = this.#parts;
    return seats[Math.floor(this.#random.next() * seats.length)] as BrokerSeat;
  }
}
