/** Proposes the elections that `domain/full-disks.ts` decides. One that fails is retried at the next heartbeat. */
import type { BrokerId, Clock, Logger } from '@fleetmq/shared';
import { mapConcurrently } from '@fleetmq/shared/internal';
import type { ElectLeader, MetadataCommand } from '../../domain/commands.ts';
import { FullDisks } from '../../domain/full-disks.ts';
import type { Heartbeat } from '../../domain/heartbeat.ts';
import type { MetadataView } from '../../domain/view.ts';
import { commandsPerTaskMax } from '../raft/propose.ts';

export interface FullDiskLeadersOptions {
  readonly view: () => MetadataView;
  readonly mayLead: (election: ElectLeader) => boolean;
  /** Resolves with whether the command was applied. */
  readonly tryPropose: (command: MetadataCommand) => Promise<boolean>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class FullDiskLeaders {
  readonly disks = new FullDisks();
  readonly #options: FullDiskLeadersOptions;
  readonly #moving = new Set<BrokerId>();

  constructor(options: FullDiskLeadersOptions) {
    this.#options = options;
  }

  async onHeartbeat(beat: Heartbeat): Promise<void> {
    const { view, mayLead, tryPropose, clock, logger } = this.#options;
    const { brokerId } = beat;
    const nowMs = clock.monotonicMs();
    this.disks.note(beat, nowMs);
    if (this.#moving.has(brokerId)) return;
    const due = this.disks.elections(view(), brokerId, mayLead, nowMs);
    if (due.length === 0) return;
    this.#moving.add(brokerId);
    try {
      const results = await mapConcurrently(due, commandsPerTaskMax, (command) => tryPropose(command));
      const fields = { broker: brokerId, partitions: results.filter((isDone) => isDone).length };
      if (fields.partitions === 0) return;
      if (beat.fullDiskFreeBytes === undefined) logger.info(fields, 'a broker has space again, and leads again');
      else logger.warn(fields, 'replaced a leader whose disk is full');
    } finally {
      this.#moving.delete(brokerId);
    }
  }
}
