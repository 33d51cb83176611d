/**
 * Stores a load's checkpoint as the metadata of a committed offset, in a consumer group of its own. It is therefore
 * replicated, outlasts the loaded records as an offset does, and does not outlive its topic.
 *
 * Replacing a checkpoint is a compare-and-set. A writer joins the group as its only static member, which fences the
 * previous writer, and then checks that the checkpoint is still the one that it has read. The offset counts the writes,
 * so the coordinator ignores a delayed one.
 */
import {
  create,
  type DescMessage,
  type DescMethodUnary,
  fromBinary,
  type MessageInitShape,
  toBinary,
} from '@bufbuild/protobuf';
import { ConsumerService, type OffsetResult } from '@fleetmq/gen/client/consumer';
import type { TopicImage } from '@fleetmq/metadata';
import { type Checksum, DomainError, errorName, isDomainError, loadGroupPrefix, type Random } from '@fleetmq/shared';
import type { Checkpoint } from '../../domain/load/checkpoint.ts';
import type { LoadSpec } from '../../domain/load/spec.ts';
import { decodeCheckpoint, encodeCheckpoint } from '../../wire/load.ts';
import type { CallContext } from '../routing/broker-calls.ts';
import { callCoordinator } from '../routing/coordinator-calls.ts';
import type { Upstreams } from '../routing/upstreams.ts';

export interface StoreDeps {
  readonly upstreams: Upstreams;
  readonly random: Random;
  readonly checksum: Checksum;
  /** The gateway's own call context, so that the caller needs no permission on the group. */
  readonly ownCall: CallContext;
}

interface Member {
  readonly memberId: string;
  readonly memberEpoch: number;
}

/**
 * Offset metadata holds 4,096 UTF-16 code units. The rest of a long CSV header is stored in additional groups, one
 * piece in each.
 */
const piece = /.{1,1500}/gsu;
const pieceRenewalMs = 3_600_000;
const fencedCodes: ReadonlySet<string> = new Set(['UNKNOWN_MEMBER', 'STALE_EPOCH']);

export class CheckpointStore {
  readonly #deps: StoreDeps;
  readonly #topic: TopicImage;
  readonly #groupSuffix: string;
  readonly #groupId: string;
  #known: Pick<OffsetResult, 'offset' | 'metadata'> = { metadata: '' };
  #member: Member | undefined;
  #piecesSavedAtMs = Number.NEGATIVE_INFINITY;

  constructor(deps: StoreDeps, topic: TopicImage, { loadId, partition }: LoadSpec) {
    this.#deps = deps;
    this.#topic = topic;
    // A caller that may write only one partition must not read or advance the loads of the others.
    this.#groupSuffix = partition === undefined ? `:${loadId}` : `-${partition}:${loadId}`;
    this.#groupId = this.#groupOf('');
  }

  async read(): Promise<Checkpoint | undefined> {
    this.#known = await this.#fetch(this.#groupId);
    if (this.#known.offset === undefined) return undefined;
    const [state = '', first = '', ...names] = this.#known.metadata.split('\n');
    const rest = await Promise.all(names.map((name) => this.#fetch(this.#groupOf(name))));
    return decodeCheckpoint(state, first + rest.map(({ metadata }) => metadata).join(''), this.#groupId);
  }

  /** Returns false, and changes nothing, if another loader has written since the last `read` or `replace`. */
  async replace(checkpoint: Checkpoint): Promise<boolean> {
    const [state, csv] = encodeCheckpoint(checkpoint);
    const [first, ...rest] = csv.match(piece) ?? [];
    const metadata = [state, first, ...(await this.#savePieces(rest))].join('\n');
    const next = { offset: (this.#known.offset ?? 0n) + 1n, metadata };
    // The first attempt also fails if the membership has merely expired.
    for (let attempt = 0; attempt < 2; attempt++) {
      try {
        if (this.#member === undefined && !(await this.#join())) return false;
        await this.#commit(this.#groupId, next, this.#member);
        this.#known = next;
        return true;
      } catch (error) {
        if (!isDomainError(error) || !fencedCodes.has(error.code)) throw error;
        this.#member = undefined;
      }
    }
    return false;
  }

  /** Joins the group, and returns whether the checkpoint is unchanged. */
  async #join(): Promise<boolean> {
    const join = { groupId: this.#groupId, instanceId: 'loader', topics: [this.#topic.name] };
    const { memberId, memberEpoch } = await this.#call(ConsumerService.method.joinGroup, join);
    this.#member = { memberId, memberEpoch };
    return (await this.#fetch(this.#groupId)).metadata === this.#known.metadata;
  }

  /**
   * Pieces are named by their content, so loaders cannot overwrite each other's. They are rewritten before they expire.
   */
  async #savePieces(pieces: readonly string[]): Promise<string[]> {
    const { upstreams, checksum } = this.#deps;
    const names = pieces.map((text) => `.${checksum.crc32(new TextEncoder().encode(text)).toString(36)}`);
    const nowMs = upstreams.clock.monotonicMs();
    if (nowMs - this.#piecesSavedAtMs < pieceRenewalMs) return names;
    await Promise.all(
      pieces.map((metadata, index) => this.#commit(this.#groupOf(names[index] as string), { offset: 0n, metadata })),
    );
    this.#piecesSavedAtMs = nowMs;
    return names;
  }

  async #fetch(groupId: string): Promise<OffsetResult> {
    const partitions = [{ topic: this.#topic.name, partition: 0 }];
    const { offsets } = await this.#call(ConsumerService.method.fetchOffsets, { groupId, partitions });
    return this.#checked(offsets[0]);
  }

  async #commit(groupId: string, value: { offset: bigint; metadata: string }, member?: Member): Promise<void> {
    const { name: topic, topicId } = this.#topic;
    const offsets = [{ topicPartition: { topic, partition: 0 }, topicId, ...value }];
    const response = await this.#call(ConsumerService.method.commitOffsets, { groupId, ...member, offsets });
    this.#checked(response.offsets[0]);
  }

  /** A coordinator that does not know the topic yet reports no offset, which must not be taken for a new load. */
  #checked(result: OffsetResult | undefined): OffsetResult {
    if (result?.errorMessage) throw new DomainError(errorName(result.errorCode), result.errorMessage);
    if (result?.topicId === this.#topic.topicId) return result;
    throw new DomainError('NOT_AVAILABLE', `topic ${this.#topic.name} was just created or deleted: try again`);
  }

  #groupOf(pieceName: string): string {
    return `${loadGroupPrefix}${this.#topic.topicId}${pieceName}${this.#groupSuffix}`;
  }

  async #call<I extends DescMessage, O extends DescMessage>(method: DescMethodUnary<I, O>, init: MessageInitShape<I>) {
    const { upstreams, ownCall, random } = this.#deps;
    const request = toBinary(method.input, create(method.input, init));
    return fromBinary(method.output, await callCoordinator(upstreams, method, request, ownCall, random));
  }
}
