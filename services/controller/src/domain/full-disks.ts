/**
 * Tracks the full disks and the other impairments that brokers report, and decides which leaderships move because of them. Times
 * are the controller leader's monotonic ones.
 *
 * A partition moves only if enough other in-sync replicas have space to commit, so nothing moves if all disks are full. Brokers
 * that share a disk notice it at different times, so one must have been full for longer than the others need to report it.
 */
import type { BrokerEpoch, BrokerId } from '@fleetmq/shared';
import type { BrokerLife, ElectLeader } from './commands.ts';
import type { Heartbeat } from './heartbeat.ts';
import { handOvers, type MayLead, preferredElections } from './planning/balance.ts';
import type { MetadataView } from './view.ts';

interface DiskState {
  readonly brokerEpoch: BrokerEpoch;
  /** Undefined once the disk has space again. */
  readonly freeBytes: number | undefined;
  /** The broker's own description of what impairs it. */
  readonly impairment: string | undefined;
  /** When the broker became impaired, or recovered. */
  readonly sinceMs: number;
}

/** Brokers measure their disks every 2 s. */
const handOverAfterMs = 3_000;
const returnAfterMs = 10_000;

export class FullDisks {
  /** A broker stays here until it has its partitions back. */
  readonly #disks = new Map<BrokerId, DiskState>();
  readonly #returnsLeaders: boolean;

  /** An operator who has turned balancing off moves leadership back by hand. */
  constructor(options: { readonly returnsLeaders: boolean }) {
    this.#returnsLeaders = options.returnsLeaders;
  }

  /** Call this when the node becomes the leader. */
  restart(): void {
    this.#disks.clear();
  }

  note({ brokerId, brokerEpoch, fullDiskFreeBytes: freeBytes, impairment }: Heartbeat, nowMs: number): void {
    const before = this.#disks.get(brokerId);
    const reported = { brokerEpoch, freeBytes, impairment };
    if (before === undefined && !isImpaired(reported)) return;
    const isUnchanged = before !== undefined && isImpaired(before) === isImpaired(reported);
    this.#disks.set(brokerId, { ...reported, sinceMs: isUnchanged ? before.sinceMs : nowMs });
  }

  /** The impairment that this incarnation last reported. */
  impairmentOf({ brokerId, brokerEpoch }: BrokerLife): string | undefined {
    const disk = this.#disks.get(brokerId);
    return disk?.brokerEpoch === brokerEpoch ? disk.impairment : undefined;
  }

  /** The free bytes, if this incarnation last reported that its disk is full. */
  freeBytesIfFull({ brokerId, brokerEpoch }: BrokerLife): number | undefined {
    const disk = this.#disks.get(brokerId);
    return disk?.brokerEpoch === brokerEpoch ? disk.freeBytes : undefined;
  }

  /** Returns the elections that take partitions from this broker, or give them back. `mayLead` must refuse an impaired broker. */
  elections(view: MetadataView, brokerId: BrokerId, mayLead: MayLead, nowMs: number): ElectLeader[] {
    const disk = this.#disks.get(brokerId);
    if (disk === undefined) return [];
    if (nowMs - disk.sinceMs < (isImpaired(disk) ? handOverAfterMs : returnAfterMs)) return [];
    if (isImpaired(disk)) return handOvers(view, brokerId, mayLead);
    const partitions = view.partitionsOfBroker(brokerId);
    if (partitions.every(({ inSyncReplicas }) => inSyncReplicas.includes(brokerId))) this.#disks.delete(brokerId);
    if (!this.#returnsLeaders) return [];
    return preferredElections(view).filter((each) => each.targetId === brokerId && mayLead(each));
  }
}

function isImpaired({ freeBytes, impairment }: Pick<DiskState, 'freeBytes' | 'impairment'>): boolean {
  return freeBytes !== undefined || impairment !== undefined;
}
