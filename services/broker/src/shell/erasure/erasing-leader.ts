/** What the calls that erase records need of a partition's leader. It writes no marker once another leader has taken over. */
import type { PartitionLog } from '@fleetmq/log';
import type { ListenerName } from '@fleetmq/metadata';
import type { LatestMetadata } from '@fleetmq/metadata/link';
import type { Erasure } from '@fleetmq/record';
import { attribute, type BatchHeader } from '@fleetmq/record';
import { DomainError, isDomainError, isReplaced, type TopicPartitionName, topicReplaced } from '@fleetmq/shared';
import { assertServable } from '../../domain/fetch.ts';
import { EndCheck } from '../fetch/end-check.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import type { Producer } from '../produce/producer.ts';

export interface ErasingContext {
  readonly partitions: Partitions;
  readonly producer: Pick<Producer, 'erase'>;
  readonly latest: Pick<LatestMetadata, 'reach' | 'reachUnlessDown'>;
  readonly listener: ListenerName;
  readonly assertServing: () => void;
}

export interface ErasingParams {
  readonly target: TopicPartitionName;
  readonly topicId: string;
  readonly validateOnly: boolean;
  readonly timeoutMs: number;
}

export type Offsets = Omit<Erasure, 'key'>;

export class ErasingLeader {
  readonly replica: Replica;
  readonly log: PartitionLog;
  readonly state: NonNullable<Replica['state']['leader']>;
  readonly #context: ErasingContext;
  readonly #params: ErasingParams;

  private constructor(context: ErasingContext, params: ErasingParams, replica: Replica) {
    const { leader } = replica.state;
    if (leader === undefined) throw new DomainError('NOT_AVAILABLE', `${replica.name} is changing its leader`);
    assertServable(leader);
    this.replica = replica;
    this.log = replica.openLog();
    this.state = leader;
    this.#context = context;
    this.#params = params;
  }

  /** Rejects with INVALID_CONFIG if the topic is not erasable. */
  static async find(context: ErasingContext, params: ErasingParams): Promise<ErasingLeader> {
    const { partitions, latest, listener, assertServing } = context;
    const { target, topicId } = params;
    assertServing();
    const find = (): Replica => partitions.leading(target.topic, target.partition, listener);
    // The setting may have just been changed.
    if (!find().config.isErasable) await latest.reachUnlessDown();
    const replica = find();
    if (isReplaced(topicId, replica.topicId)) throw topicReplaced(replica.topic);
    if (!replica.config.isErasable)
      throw new DomainError('INVALID_CONFIG', `erasing records needs erasable=true on the topic ${replica.topic}`);
    return new ErasingLeader(context, params, replica);
  }

  /** Resolves once the marker is committed. */
  append(erasure: Erasure): Promise<void> {
    return new Promise((resolve, reject) => {
      this.assertLeading();
      this.#context.producer.erase(this.#params, erasure, (outcome) =>
        isDomainError(outcome) ? reject(outcome) : resolve(),
      );
    });
  }

  /** Another leader may have replaced the records that were just read. */
  assertLeading(): void {
    if (this.replica.state.leader !== this.state)
      throw new DomainError('NOT_AVAILABLE', `${this.replica.name} has changed its leader`);
  }

  /** A former leader lacks its successor's records. The caller would leave them in place, and take them for erased or absent. */
  async confirmEnd(): Promise<void> {
    if ((await new EndCheck(this.#context).doubt(this.replica, this.state.leaderEpoch)) === undefined) return;
    const text = `the controllers do not confirm that this broker still leads ${this.replica.name}`;
    throw new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 100 });
  }

  /**
   * Returns the offsets to erase with a record that has a key. In a compacted topic, the values that it has replaced must not
   * become current again. An aborted record replaced none.
   */
  rangeOf({ attributes, producerId }: BatchHeader, offset: number): Offsets {
    const { replica, log } = this;
    const own = only(offset);
    if (!replica.config.compacts) return own;
    if ((attributes & attribute.transactional) === 0) return { ...own, fromOffset: 0 };
    const isOwn = (each: { readonly producerId: bigint; readonly firstOffset: number }): boolean =>
      each.producerId === producerId && each.firstOffset <= offset;
    if ([...log.openTransactions()].some(isOwn)) {
      const text = `the record at offset ${offset} of ${replica.name} is in an open transaction, whose outcome decides whether it replaces the key's value`;
      throw new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 200 });
    }
    return log.abortedTransactions(offset, offset + 1).some(isOwn) ? own : { ...own, fromOffset: 0 };
  }
}

export function only(offset: number): Offsets {
  return { fromOffset: offset, toOffset: offset + 1 };
}
