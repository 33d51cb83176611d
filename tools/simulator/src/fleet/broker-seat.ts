/** A broker's seat: its ID, its disk and the incarnation currently running on it. */
import type { BrokerNode } from '@fleetmq/broker/sim';
import type { MemoryDisk } from '@fleetmq/log/testing';
import { type DiskState, emptyDisk, healthyDisk } from '../disk.ts';
import type { SimProcess } from '../process.ts';

/** An incarnation: one process that runs a production node. */
export interface BrokerLife {
  readonly process: SimProcess;
  /** Undefined during startup. */
  node: BrokerNode | undefined;
  /** Aborts the startup. */
  readonly ending: AbortController;
  /** Aborted when the listeners start to close. */
  readonly draining: AbortController;
  isStopping: boolean;
}

export interface BrokerSeat {
  readonly id: number;
  memory: MemoryDisk;
  readonly disk: DiskState;
  /** Undefined while the broker is down. */
  life: BrokerLife | undefined;
  /** The disk is corrupt. */
  isDamaged: boolean;
  /** The disk was replaced. An operator may bring the old one back. */
  isWiped: boolean;
  oldMemory: MemoryDisk | undefined;
}

export function newBrokerSeat(id: number): BrokerSeat {
  return {
    id,
    memory: emptyDisk(),
    disk: healthyDisk(),
    life: undefined,
    isDamaged: false,
    isWiped: false,
    oldMemory: undefined,
  };
}
