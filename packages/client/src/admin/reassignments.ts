/** Starts, lists, watches and cancels reassignments, which move replicas between brokers. */
import { type MessageShape, toBinary } from '@bufbuild/protobuf';
import {
  AdminService,
  type CancelReassignmentResponseSchema,
  type ListReassignmentsResponseSchema,
  type ReassignmentProgress,
  ReassignmentProgressSchema,
} from '@fleetmq/gen/controller/admin';
import type { PlannedMove } from '@fleetmq/gen/controller/cluster';
import { DomainError } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkBounds, checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { checkBody } from '../rpc/errors.ts';
import type { PartitionRef } from '../rpc/offsets.ts';
import { sleep } from '../rpc/retry.ts';
import { checkPartitions, countRule, idRule, throttleRule } from './arguments.ts';
import type { AdminCalls } from './calls.ts';

export interface WantedReplicas extends PartitionRef {
  /** Broker IDs, preferred leader first. Default: chosen to balance brokers and racks while moving little data. */
  readonly replicas?: readonly number[];
  /** The number of replicas to choose, if `replicas` is not given. Default: the current number. */
  readonly replicationFactor?: number;
}

export interface StartReassignmentOptions extends CallBounds {
  /** Returns the plan without starting it. Default false. */
  readonly validateOnly?: boolean;
  /** Throttles what each broker sends to the new replicas. Default: unlimited. */
  readonly bytesPerSecondMax?: number;
}

export interface StartedReassignment {
  /** Empty if nothing has to move, or with `validateOnly`. */
  readonly id: string;
  readonly moves: readonly PlannedMove[];
}

export type ReassignmentList = MessageShape<typeof ListReassignmentsResponseSchema>;
export type CancelledReassignment = MessageShape<typeof CancelReassignmentResponseSchema>;

/** The polling interval of `watch`, unless a poll takes longer than this. */
const lookEveryMs = 200;

/** `admin.reassignments`, which moves replicas between brokers. */
export class Reassignments {
  readonly #calls: AdminCalls;

  constructor(calls: AdminCalls) {
    this.#calls = calls;
  }

  /**
   * Starts moving all the given partitions, or none, and resolves without waiting for them. Kafka:
   * `alterPartitionReassignments`.
   *
   * @throws BROKER_NOT_FOUND, INVALID_REPLICATION_FACTOR or TOPIC_NOT_FOUND.
   * @throws REASSIGNMENT_IN_PROGRESS, also if an attempt of this call succeeded and its response was lost: check
   * `list`.
   */
  async start(
    partitions: readonly WantedReplicas[],
    given: StartReassignmentOptions = {},
  ): Promise<StartedReassignment> {
    const name = 'reassignments.start()';
    const options = checkCall(name, given, { validateOnly: is.boolean, bytesPerSecondMax: throttleRule });
    const checked = checkPartitions(name, partitions, {
      replicas: is.listOf(idRule),
      replicationFactor: countRule,
    });
    for (const { replicas = [], replicationFactor = replicas.length } of checked) {
      if (replicas.length === 0 || replicas.length === replicationFactor) continue;
      const text = `replicationFactor is ${replicationFactor}, but replicas lists ${replicas.length} brokers`;
      throw new DomainError('INVALID_REQUEST', text);
    }
    const request = {
      clientId: this.#calls.clientId,
      validateOnly: options.validateOnly ?? false,
      bytesPerSecondMax: BigInt(options.bytesPerSecondMax ?? 0),
      partitions: checked.map(({ topic, partition, replicas = [], replicationFactor = 0 }) => ({
        topicPartition: { topic, partition },
        replicas: [...replicas],
        replicationFactor,
      })),
    };
    const response = await this.#calls.idempotent(options, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.startReassignment, request, call), 'start a reassignment'),
    );
    this.#calls.noteVersion(response.metadataVersion);
    return { id: response.reassignmentId, moves: response.moves };
  }

  /** Returns the partitions that are moving, and the progress of each reassignment. The read is linearizable. */
  async list(options: CallBounds = {}): Promise<ReassignmentList> {
    const request = { clientId: this.#calls.clientId };
    return this.#calls.idempotent(checkBounds('reassignments.list()', options), async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.listReassignments, request, call), 'list reassignments'),
    );
  }

  /**
   * Yields a reassignment's progress, at once and after each change, until it ends. It polls, so any client can start
   * watching at any time, and a gateway or controller failure only delays it. `timeoutMs` applies to each poll.
   * `signal` cancels the watch, not the reassignment.
   *
   * @throws REASSIGNMENT_NOT_FOUND.
   */
  async *watch(id: string, options: CallBounds = {}): AsyncGenerator<ReassignmentProgress, void> {
    checkArgument('id', id, is.string);
    const bounds = checkBounds('reassignments.watch()', options);
    const { clock, timers } = this.#calls.ports;
    let reported: string | undefined;
    for (;;) {
      const startedAtMs = clock.monotonicMs();
      const { progress } = await this.list(bounds);
      const now = progress.find(({ reassignmentId }) => reassignmentId === id);
      if (now === undefined) throw new DomainError('REASSIGNMENT_NOT_FOUND', `there is no reassignment "${id}"`);
      const encoded = toBinary(ReassignmentProgressSchema, now).join();
      if (encoded !== reported) yield now;
      if (now.endTime !== undefined) return;
      reported = encoded;
      await sleep(Math.max(lookEveryMs, clock.monotonicMs() - startedAtMs), timers, bounds.signal);
    }
  }

  /**
   * Reverts the partitions that have not finished moving. The call is idempotent.
   *
   * @throws REASSIGNMENT_NOT_FOUND.
   */
  async cancel(id: string, options: CallBounds = {}): Promise<CancelledReassignment> {
    checkArgument('id', id, is.string);
    const request = { clientId: this.#calls.clientId, reassignmentId: id };
    const response = await this.#calls.idempotent(
      checkBounds('reassignments.cancel()', options),
      async (channel, call) =>
        checkBody(await channel.unary(AdminService.method.cancelReassignment, request, call), `cancel ${id}`),
    );
    this.#calls.noteVersion(response.metadataVersion);
    return response;
  }
}
