/** Moves of replicas to other brokers: started, listed with how far they have come, cancelled. */
import { equals, type MessageShape } from '@bufbuild/protobuf';
import {
  AdminService,
  type CancelReassignmentResponseSchema,
  type ListReassignmentsResponseSchema,
  type ReassignmentProgress,
  ReassignmentProgressSchema,
} from '@fleetmq/gen/controller/admin';
import type { PlannedMove } from '@fleetmq/gen/controller/cluster';
import { DomainError, toSafeInteger } from '@fleetmq/shared';
import type { CallBounds } from '../metadata.ts';
import type { PartitionRef } from '../offsets.ts';
import { checkBody } from '../rpc/errors.ts';
import { sleep } from '../rpc/retry.ts';
import type { AdminCalls } from './calls.ts';

export interface WantedReplicas extends PartitionRef {
  /** The first is the preferred leader. Default: chosen so that brokers and racks are loaded alike and little moves. */
  readonly replicas?: readonly number[];
  /** Without `replicas`: how many there shall be. Default: as many as now. */
  readonly replicationFactor?: number;
}

export interface StartReassignmentOptions extends CallBounds {
  /** Only say what would be done. */
  readonly validateOnly?: boolean;
  /** What each broker sends a second to the new replicas at most. Default: as much as it can. */
  readonly bytesPerSecondMax?: number;
}

export interface StartedReassignment {
  /** Empty: nothing has to move, or only the plan was asked for. */
  readonly id: string;
  readonly moves: readonly PlannedMove[];
}

export type ReassignmentList = MessageShape<typeof ListReassignmentsResponseSchema>;
export type CancelledReassignment = MessageShape<typeof CancelReassignmentResponseSchema>;

/** Between two looks of a watch; longer where a look takes longer. */
const lookEveryMs = 200;

export class Reassignments {
  readonly #calls: AdminCalls;

  constructor(calls: AdminCalls) {
    this.#calls = calls;
  }

  /**
   * Answers once it is decided; all partitions begin to move, or none. When the answer of a first attempt was lost, the second
   * one gets REASSIGNMENT_IN_PROGRESS: `list` has what runs. BROKER_NOT_FOUND, INVALID_REPLICATION_FACTOR, TOPIC_NOT_FOUND.
   */
  async start(
    partitions: readonly WantedReplicas[],
    options: StartReassignmentOptions = {},
  ): Promise<StartedReassignment> {
    const request = {
      clientId: this.#calls.clientId,
      validateOnly: options.validateOnly ?? false,
      bytesPerSecondMax: BigInt(toSafeInteger<number>(options.bytesPerSecondMax ?? 0, 'bytesPerSecondMax')),
      partitions: partitions.map(({ topic, partition, replicas = [], replicationFactor = 0 }) => ({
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

  /** What moves now, and how far each reassignment has come; linearizable. */
  list(options: CallBounds = {}): Promise<ReassignmentList> {
    const request = { clientId: this.#calls.clientId };
    return this.#calls.idempotent(options, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.listReassignments, request, call), 'list reassignments'),
    );
  }

  /**
   * How far a reassignment has come, now and whenever that has changed, until it has ended. Anybody may attach to it at any time:
   * nothing is kept for a watch, so that a gateway or controller that goes away only holds it up. REASSIGNMENT_NOT_FOUND. The
   * bounds are those of one look; the signal ends the watch with CANCELLED, and not the reassignment.
   */
  async *watch(id: string, bounds: CallBounds = {}): AsyncGenerator<ReassignmentProgress, void> {
    const { clock, timers } = this.#calls.ports;
    let told: ReassignmentProgress | undefined;
    for (;;) {
      const startedAtMs = clock.monotonicMs();
      const { progress } = await this.list(bounds);
      const now = progress.find(({ reassignmentId }) => reassignmentId === id);
      if (now === undefined) throw new DomainError('REASSIGNMENT_NOT_FOUND', `there is no reassignment "${id}"`);
      if (told === undefined || !equals(ReassignmentProgressSchema, now, told)) yield now;
      if (now.endTime !== undefined) return;
      told = now;
      await sleep(Math.max(lookEveryMs, clock.monotonicMs() - startedAtMs), timers, bounds.signal);
    }
  }

  /** What has not moved yet goes back. Repeating it does no harm. REASSIGNMENT_NOT_FOUND. */
  async cancel(id: string, options: CallBounds = {}): Promise<CancelledReassignment> {
    const request = { clientId: this.#calls.clientId, reassignmentId: id };
    const response = await this.#calls.idempotent(options, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.cancelReassignment, request, call), `cancel ${id}`),
    );
    this.#calls.noteVersion(response.metadataVersion);
    return response;
  }
}
