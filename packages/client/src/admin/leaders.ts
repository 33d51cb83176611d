/** Transfers the leadership of partitions to their preferred replicas, or to other in-sync replicas. */
import { AdminService, type ElectedLeader } from '@fleetmq/gen/controller/admin';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkBounds } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { checkBody } from '../rpc/errors.ts';
import type { PartitionRef } from '../rpc/offsets.ts';
import { checkPartitions, idRule } from './arguments.ts';
import type { AdminCalls } from './calls.ts';

export interface WantedLeader extends PartitionRef {
  /** A broker that is in sync and in service. Default: the preferred leader, which is the partition's first replica. */
  readonly leaderId?: number;
  /**
   * Allows an unclean election if no in-sync or eligible replica is in service with a working log. `leaderId` then
   * leads although it is out of sync, and the acknowledged records that it lacks are lost (docs/operating/runbooks.md).
   * Default false.
   */
  readonly unsafeLoseRecords?: boolean;
}

/** `admin.leaders`, which elects partition leaders. */
export class Leaders {
  readonly #calls: AdminCalls;

  constructor(calls: AdminCalls) {
    this.#calls = calls;
  }

  /**
   * Elects leaders, and returns one result per partition in request order; each succeeds or fails independently. An
   * empty list means every partition whose preferred leader could lead but does not. The call is idempotent. Kafka:
   * `electLeaders`.
   */
  async elect(wanted: readonly WantedLeader[], options: CallBounds = {}): Promise<readonly ElectedLeader[]> {
    const checked = checkPartitions('leaders.elect()', wanted, {
      leaderId: idRule,
      unsafeLoseRecords: is.boolean,
    });
    const request = {
      clientId: this.#calls.clientId,
      choices: checked.map(({ topic, partition, leaderId = 0, unsafeLoseRecords = false }) => ({
        topicPartition: { topic, partition },
        targetId: leaderId,
        unsafeLoseRecords,
      })),
    };
    const response = await this.#calls.idempotent(checkBounds('leaders.elect()', options), async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.electLeaders, request, call), 'elect leaders'),
    );
    this.#calls.noteVersion(response.metadataVersion);
    return response.results;
  }
}
