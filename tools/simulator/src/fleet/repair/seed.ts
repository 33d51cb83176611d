/** Decides what a seed's repair trial plays. The rest of a seed does not depend on this. */
import { seededRandom } from '@fleetmq/shared';
import { oneOf } from '../operations.ts';

export interface RepairSeed {
  readonly replicas: number;
  /** A `complete` backup has every record. One that is `gone` had them, but can never be read again. */
  readonly backup: 'none' | 'complete' | 'gone';
  /** Whether a follower has missed the later records, so that the corruption may keep it from catching up. */
  readonly hasLaggard: boolean;
  /** Whether the operator first tries to give up records while a replica or the backup is down. */
  readonly hasOutage: boolean;
  /** What happens in the middle of a repair. */
  readonly interruption: 'none' | 'kill' | 'power-loss' | 'transfer';
}

export function repairSeed(seed: number): RepairSeed {
  const random = seededRandom(seed ^ 0x4e9a14);
  return {
    replicas: oneOf(random, [1, 2, 3, 3]),
    backup: oneOf(random, ['none', 'none', 'complete', 'gone'] as const),
    hasLaggard: random.next() < 0.3,
    hasOutage: random.next() < 0.4,
    interruption: oneOf(random, ['none', 'kill', 'power-loss', 'transfer'] as const),
  };
}
