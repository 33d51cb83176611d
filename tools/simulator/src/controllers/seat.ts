/**
 * A controller's seat: its ID, address and disk, and the incarnation currently running on it. The first seats form the
 * initial quorum. The others are spares, whose controllers wait to be added (`quorum.join`).
 */
import type { ControllerNode, Failpoint } from '@fleetmq/controller/sim';
import type { MemoryDisk } from '@fleetmq/log/testing';
import { type CrashKind, type DiskState, emptyDisk, healthyDisk } from '../disk.ts';
import type { SimProcess } from '../process.ts';

/** An incarnation: one process that runs a production node. */
export interface Life {
  readonly process: SimProcess;
  /** Undefined during startup and once shutdown begins. */
  node: ControllerNode | undefined;
  readonly stopping: AbortController;
}

export interface Seat {
  readonly id: number;
  /** Whether the seat is configured as an initial voter. */
  readonly isFirst: boolean;
  memory: MemoryDisk;
  /** Undefined until a node has run on the disk. */
  diskId: string | undefined;
  readonly disk: DiskState;
  /** Undefined while the node is down. */
  life: Life | undefined;
  /** The controller was started and has not been retired, so it restarts after a crash. */
  isInUse: boolean;
  /** Its `quorum.join`. */
  joins: boolean;
  /** The original disk is lost. */
  isWiped: boolean;
  /** The disk is corrupt, or is about to become corrupt. */
  isDamaged: boolean;
  /** The corruption is in the write-ahead log. */
  isLogDamaged: boolean;
  /** Only the `end` file reveals the corruption, so that file survives power losses until a node rejects the log. */
  isEndKept: boolean;
  /** The node refused to start on this disk. */
  isBroken: boolean;
  /** A crash that is waiting for its failpoint. */
  armed: { readonly point: Failpoint; left: number; readonly kind: CrashKind } | undefined;
}

export function newSeat(id: number, isFirst: boolean): Seat {
  return {
    id,
    isFirst,
    memory: emptyDisk(),
    diskId: undefined,
    disk: healthyDisk(),
    life: undefined,
    isInUse: isFirst,
    joins: !isFirst,
    isWiped: false,
    isDamaged: false,
    isLogDamaged: false,
    isEndKept: false,
    isBroken: false,
    armed: undefined,
  };
}

/** Whether the node would bootstrap a separate quorum if enough others did the same. */
export function isStranger({ isWiped, joins }: Seat): boolean {
  return isWiped && !joins;
}
