/** The fake cluster's only consumer group. By default, a member that joins gets every partition. */
import { DomainError, type ErrorName, errorNumber } from '@fleetmq/shared';
import type { PartitionId } from './fake-partition.ts';

const heartbeatInterval = { seconds: 0n, nanos: 20_000_000 };

interface CommitRequest {
  readonly offsets: readonly { readonly topicPartition?: PartitionId; readonly offset: bigint }[];
}

export class FakeGroup {
  readonly #partitions: () => readonly PartitionId[];
  /** The member's assignment. Undefined means all partitions. */
  assigned: readonly PartitionId[] | undefined;
  /** The partitions that the member reported as owned in its last heartbeat. */
  owned: readonly PartitionId[] = [];
  /** Whether an open transaction has pending offsets for the group. */
  isUnstable = false;
  /** Whether the member's session has expired, so that its next heartbeat is rejected. */
  hasExpired = false;
  /** The committed offsets, by `topic-partition`. */
  readonly offsets = new Map<string, number>();
  /** CommitOffsets calls. */
  commits = 0;
  /** Called for each partition of a commit, to choose its error, if any. */
  onCommit: () => ErrorName | undefined = () => undefined;

  constructor(partitions: () => readonly PartitionId[]) {
    this.#partitions = partitions;
  }

  /** The group's handlers for ConsumerService. */
  get methods() {
    return {
      joinGroup: ({ memberId }: { memberId: string }) => ({
        memberId,
        memberEpoch: 1,
        heartbeatInterval,
        assignment: this.#readable,
      }),
      groupHeartbeat: ({ memberEpoch, owned }: { memberEpoch: number; owned: readonly PartitionId[] }) => {
        if (this.hasExpired) {
          this.hasExpired = false;
          throw new DomainError('UNKNOWN_MEMBER', 'its session has ended');
        }
        this.owned = owned;
        return { memberEpoch, heartbeatInterval, assignment: { partitions: this.#readable } };
      },
      leaveGroup: () => ({}),
      fetchOffsets: ({ partitions, requireStable }: { partitions: readonly PartitionId[]; requireStable: boolean }) => {
        if (requireStable && this.isUnstable) throw new DomainError('NOT_AVAILABLE', 'a transaction is open');
        const offsets = partitions.map((topicPartition) => {
          const offset = this.offsets.get(nameOf(topicPartition));
          return { topicPartition, ...(offset === undefined ? {} : { offset: BigInt(offset) }) };
        });
        return { offsets };
      },
      commitOffsets: ({ offsets }: CommitRequest) => ({
        offsets: offsets.map((entry) => this.#commit(entry.topicPartition as PartitionId, entry.offset)),
      }),
    };
  }

  get #readable(): readonly PartitionId[] {
    return this.assigned ?? this.#partitions();
  }

  #commit(topicPartition: PartitionId, offset: bigint) {
    this.commits++;
    const refusal = this.onCommit();
    if (refusal !== undefined) return { topicPartition, errorCode: errorNumber(refusal), errorMessage: 'fault' };
    this.offsets.set(nameOf(topicPartition), Number(offset));
    return { topicPartition, offset };
  }
}

function nameOf({ topic, partition }: PartitionId): string {
  return `${topic}-${partition}`;
}
