/**
 * Finds the objects that are missing from the remote logs that this broker leads, while a lifecycle rule can still be stopped
 * or undone. It only lists, one partition at a time: when the broker begins to lead it, and then every few hours.
 */

import { hasRemoteRecords } from '@fleetmq/metadata';
import { type Clock, DomainError, type Logger, SupervisedTask } from '@fleetmq/shared';
import type { LeaderState } from '../../domain/leader.ts';
import { borrowedSpans } from '../../domain/tiering/borrowing.ts';
import { remoteDirectory } from '../../domain/tiering/names.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import { remoteSpans } from '../store/remote-objects.ts';
import type { BackupPort } from './backup-port.ts';

export interface RemoteAuditOptions {
  readonly backup: Pick<BackupPort, 'archive' | 'isOn'>;
  readonly partitions: Pick<Partitions, 'all'>;
  readonly storeName: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

interface Hole {
  readonly startOffset: number;
  readonly endOffset: number;
}

interface Audit {
  readonly holes: readonly Hole[];
  /** Monotonic times. A recheck lists only from the first hole to the last. */
  readonly fullAtMs: number;
  readonly dueAtMs: number;
}

const periodMs = 6 * 3_600_000;
/** A recheck waits this long for each listing request that the last one needed. */
const recheckMs = 30_000;
const objectsPerListing = 1_000;
/** Any further holes are merged into the last one. */
const holesMax = 100;
const namedMax = 3;

export class RemoteAudit {
  readonly task: SupervisedTask;
  readonly #options: RemoteAuditOptions;
  readonly #audits = new WeakMap<LeaderState, Audit>();

  constructor(options: RemoteAuditOptions) {
    const { partitions, clock, logger } = options;
    const backoff = { baseMs: 1_000, maxMs: 60_000 };
    this.#options = options;
    this.task = new SupervisedTask({ clock, logger, backoff, name: 'looking for missing objects' }, () =>
      this.task.forEach(
        [...partitions.all()].filter((replica) => this.#isDue(replica)),
        (replica) => this.#audit(replica),
      ),
    );
  }

  /** Describes the offsets that no object holds. */
  lossOf(replica: Replica): string | undefined {
    const { backup, storeName } = this.#options;
    const holes = this.#holesOf(replica);
    if (holes.length === 0) return undefined;
    const named = holes.slice(0, namedMax).map(({ startOffset, endOffset }) => `${startOffset} to ${endOffset - 1}`);
    const end = holes.at(-1)?.endOffset;
    const more = holes.length > namedMax ? ` and others before ${end}` : '';
    const directory = backup.archive().keyOf(remoteDirectory(replica), '');
    return `offsets ${named.join(', ')}${more} of ${replica.name} are missing from ${directory} in ${storeName}. Stop any lifecycle rule that deletes there and put the objects back, or give up all records before offset ${end}`;
  }

  #holesOf({ state: { leader }, startOffset: start }: Replica): Hole[] {
    return ((leader && this.#audits.get(leader))?.holes ?? [])
      .filter(({ endOffset }) => endOffset > start)
      .map((hole) => ({ ...hole, startOffset: Math.max(hole.startOffset, start) }));
  }

  #isDue({ state: { leader }, remote }: Replica): boolean {
    const { backup, clock } = this.#options;
    if (!backup.isOn || !leader?.servable || !hasRemoteRecords(remote)) return false;
    // A restore's copy reports the borrowed objects that are missing.
    return clock.monotonicMs() >= (this.#audits.get(leader)?.dueAtMs ?? 0) && borrowedSpans(remote).length === 0;
  }

  async #audit(replica: Replica): Promise<void> {
    const { backup, clock, logger, signal } = this.#options;
    const { leader } = replica.state;
    if (leader === undefined) return;
    const [known, nowMs] = [this.#holesOf(replica), clock.monotonicMs()];
    const lastFullMs = this.#audits.get(leader)?.fullAtMs ?? Number.NEGATIVE_INFINITY;
    const isFull = nowMs - lastFullMs >= periodMs;
    const from = isFull ? replica.startOffset : (known[0]?.startOffset ?? Number.POSITIVE_INFINITY);
    const archive = backup.archive().forReads();
    const holes: Hole[] = [];
    let objects = 0;
    for await (const { chunk, startOffset, endOffset } of remoteSpans(archive, replica, from, signal)) {
      if (!isFull && startOffset >= (known.at(-1)?.endOffset ?? 0)) break;
      this.task.progressed();
      objects++;
      if (chunk !== undefined && chunk.object.size === chunk.size) continue;
      const isMerged = holes.length === holesMax || holes.at(-1)?.endOffset === startOffset;
      holes.push({ startOffset: isMerged ? (holes.pop() as Hole).startOffset : startOffset, endOffset });
    }
    if (holes.length > 0 && (await archive.store.get(archive.termKey, signal)) === undefined)
      throw new DomainError('NOT_AVAILABLE', 'the store does not have this cluster, so its disk may be unmounted');
    const fullAtMs = isFull ? nowMs : lastFullMs;
    const recheckAtMs = nowMs + recheckMs * (isFull ? 1 : Math.ceil((objects + 1) / objectsPerListing));
    const dueAtMs = holes.length > 0 ? Math.min(recheckAtMs, fullAtMs + periodMs) : fullAtMs + periodMs;
    this.#audits.set(leader, { holes, fullAtMs, dueAtMs });
    const reason = this.lossOf(replica);
    if (reason !== undefined && known.length === 0) logger.error({ reason }, 'objects are missing from the store');
  }
}
