/**
 * Checks the identity of Raft peers. A message must come from a member of the same cluster, from that member's known
 * disk, and be addressed to this node and this disk. A member whose disk was wiped is rejected: it has forgotten its
 * votes, and counting it again could elect two leaders in one term. Disk IDs come from the replicated membership. An
 * initial member whose disk is not recorded there yet is pinned to the first disk that it sends from, which is made
 * durable in `peers.json` before its first message is accepted.
 *
 * A lagging node can meet members that it does not know yet, so:
 * - A node added by an unapplied change in this node's log counts as a member.
 * - A leader's messages are accepted, or this node could never catch up. The leader's voters have checked its disk.
 * - A vote may go to a candidate whose log is ahead of this node's, since that log must hold the change that added it.
 *
 * A node that is waiting to be added accepts only messages that name its disk. Otherwise a sender that never learned
 * the disk of a removed initial voter would mistake a new controller with the same ID for the old one. Responses are
 * accepted only from members. A node that does not know its cluster ID yet sends an empty one, which matches any.
 *
 * Source: Ongaro, dissertation (2014), sections 4.1 and 4.2.
 */
import { create } from '@bufbuild/protobuf';
import { type RaftEnvelope, RaftEnvelopeSchema } from '@fleetmq/gen/controller/raft';
import { type Checksum, type Disk, DomainError, type Logger, Semaphore } from '@fleetmq/shared';
import { isRetired, type Membership, memberOf } from '../../domain/membership.ts';

export interface RaftIdentityOptions {
  readonly controllerId: number;
  /** The ID of this node's data directory. */
  readonly diskId: string;
  /** Empty until it is known. */
  readonly clusterId: () => string;
  /** The IDs of the initial voters, which apply until the membership changes. Empty for a joining node. */
  readonly members: ReadonlySet<number>;
  /** The replicated membership that this node has applied. */
  readonly membership: () => Membership;
  /** The membership in each change that is in the log but not yet applied. */
  readonly unapplied: () => readonly Membership[];
  readonly disk: Disk;
  /** The path of the file that records the members' disks. */
  readonly path: string;
  readonly checksum: Checksum;
  readonly logger: Logger;
}

/** The role that a message claims for its sender, which determines who may send it. */
export type Claim =
  | { readonly kind: 'answer' }
  /** Appends, heartbeats and snapshots. */
  | { readonly kind: 'leader' }
  /** `isAhead` means that the candidate's log is more up to date than this node's. */
  | { readonly kind: 'candidate'; readonly isAhead: boolean };

const answer: Claim = { kind: 'answer' };

type SenderStatus = 'member' | 'unknown' | 'other-disk' | 'retired';

export class RaftIdentity {
  readonly #options: RaftIdentityOptions;
  readonly #disks: Map<number, string>;
  readonly #saves = new Semaphore(1);

  private constructor(options: RaftIdentityOptions, disks: Map<number, string>) {
    this.#options = options;
    this.#disks = disks;
  }

  /** Throws CORRUPT_LOG if the file is corrupt. */
  static async open(options: RaftIdentityOptions): Promise<RaftIdentity> {
    const bytes = await options.disk.readFile(options.path);
    return new RaftIdentity(options, bytes === undefined ? new Map() : decodeDisks(bytes, options));
  }

  envelopeFor(targetId: number): RaftEnvelope {
    return this.#envelope(targetId, this.diskOf(targetId) ?? '');
  }

  /**
   * Addresses a response to the disk that sent the request. A lagging node may know the leader's ID with a different
   * disk, and must still be able to catch up.
   */
  answerTo(asked: RaftEnvelope | undefined): RaftEnvelope {
    return this.#envelope(asked?.senderId ?? 0, asked?.senderDiskId ?? '');
  }

  #envelope(targetId: number, targetDiskId: string): RaftEnvelope {
    const { controllerId, diskId, clusterId } = this.#options;
    return create(RaftEnvelopeSchema, {
      clusterId: clusterId(),
      senderId: controllerId,
      targetId,
      senderDiskId: diskId,
      targetDiskId,
    });
  }

  /** Returns the sender's ID. Throws WRONG_CLUSTER, WRONG_TARGET, or UNAUTHORIZED if the sender is not a member. */
  async check(envelope: RaftEnvelope | undefined, claim: Claim = answer): Promise<number> {
    const { senderId, senderDiskId, clusterId } = this.#addressed(envelope);
    const status = await this.#statusOf(senderId, senderDiskId);
    if (status === 'member') return senderId;
    // A sender that does not know the cluster ID cannot have been added to the cluster.
    const isBelievable = clusterId !== '' && status !== 'retired' && senderId !== this.#options.controllerId;
    if (isBelievable && claim.kind === 'leader') return senderId;
    if (isBelievable && claim.kind === 'candidate' && claim.isAhead && status === 'unknown') return senderId;
    throw this.#refusal(senderId, senderDiskId, status);
  }

  /** Whether this node has applied the sender's removal. Throws like `check`, except that it allows non-members. */
  isRetired(envelope: RaftEnvelope | undefined): boolean {
    return this.wasRemoved(this.#addressed(envelope));
  }

  /** Like `isRetired`, for a message that may be meant for another node. */
  wasRemoved({ senderId, senderDiskId }: RaftEnvelope): boolean {
    return isRetired(this.#options.membership(), senderId, senderDiskId);
  }

  get controllerId(): number {
    return this.#options.controllerId;
  }

  #addressed(envelope: RaftEnvelope | undefined): RaftEnvelope {
    const { controllerId, diskId, clusterId } = this.#options;
    if (envelope === undefined) throw new DomainError('INVALID_REQUEST', 'the Raft message has no envelope');
    const ours = clusterId();
    if (ours !== '' && envelope.clusterId !== '' && envelope.clusterId !== ours) {
      throw new DomainError(
        'WRONG_CLUSTER',
        `a message from cluster ${envelope.clusterId} was sent to cluster ${ours}`,
      );
    }
    if (envelope.targetId !== controllerId) {
      throw new DomainError(
        'WRONG_TARGET',
        `a message for controller ${envelope.targetId} was sent to controller ${controllerId}`,
      );
    }
    const { targetDiskId } = envelope;
    if (targetDiskId !== diskId && (targetDiskId !== '' || this.#isJoining)) {
      const named = targetDiskId === '' ? 'an unspecified disk' : `disk ${targetDiskId}`;
      throw new DomainError(
        'WRONG_TARGET',
        `a message for ${named} of controller ${controllerId} reached its disk ${diskId}: a ` +
          'controller with a new disk must be removed and added again',
      );
    }
    return envelope;
  }

  get #isJoining(): boolean {
    return this.#options.members.size === 0 && this.#options.membership().members.length === 0;
  }

  async #statusOf(senderId: number, senderDiskId: string): Promise<SenderStatus> {
    const status = await this.#agreedStatus(senderId, senderDiskId);
    if (status === 'member' || status === 'retired') return status;
    const isNamed = this.#options.unapplied().some((each) => memberOf(each, senderId)?.diskId === senderDiskId);
    return isNamed ? 'member' : status;
  }

  async #agreedStatus(senderId: number, senderDiskId: string): Promise<SenderStatus> {
    const { controllerId } = this.#options;
    const membership = this.#options.membership();
    if (isRetired(membership, senderId, senderDiskId)) return 'retired';
    if (!this.isMember(senderId) || senderId === controllerId) return 'unknown';
    const agreed = memberOf(membership, senderId);
    if (agreed !== undefined && agreed.diskId !== '') return agreed.diskId === senderDiskId ? 'member' : 'other-disk';
    const known = this.#disks.get(senderId) ?? this.#namedInLog(senderId);
    const first = known ?? (await this.#remember(senderId, senderDiskId));
    return first === senderDiskId ? 'member' : 'other-disk';
  }

  /**
   * After a restart, the log may name a member's disk in a change that has not been reapplied yet. A message from
   * another disk would otherwise look like that member's first, and be pinned.
   */
  #namedInLog(controllerId: number): string | undefined {
    const named = this.#options.unapplied().map((each) => memberOf(each, controllerId)?.diskId ?? '');
    return named.findLast((diskId) => diskId !== '');
  }

  #refusal(senderId: number, senderDiskId: string, status: Exclude<SenderStatus, 'member'>): DomainError {
    switch (status) {
      case 'retired':
        return new DomainError('UNAUTHORIZED', `controller ${senderId} with disk ${senderDiskId} was removed`);
      case 'unknown':
        return new DomainError(
          'UNAUTHORIZED',
          `controller ${senderId} is not a member known to controller ${this.#options.controllerId}`,
        );
      default:
        return new DomainError(
          'UNAUTHORIZED',
          `controller ${senderId} now has disk ${senderDiskId} instead of ${this.diskOf(senderId)}: a ` +
            'wiped disk has forgotten its votes and must join as a new controller',
        );
    }
  }

  /** Uses the membership that this node has applied. */
  isMember(controllerId: number): boolean {
    const membership = this.#options.membership();
    if (membership.members.length === 0) return this.#options.members.has(controllerId);
    return memberOf(membership, controllerId) !== undefined;
  }

  /** Returns undefined for a non-member, and for a member whose disk has not been seen yet. */
  diskOf(controllerId: number): string | undefined {
    if (controllerId === this.#options.controllerId) return this.#options.diskId;
    const membership = this.#options.membership();
    const agreed = memberOf(membership, controllerId);
    if (agreed === undefined && membership.members.length > 0) return undefined;
    return agreed === undefined || agreed.diskId === '' ? this.#disks.get(controllerId) : agreed.diskId;
  }

  /** Durably pins the sender to its first disk, and returns the pinned disk. */
  async #remember(senderId: number, diskId: string): Promise<string> {
    if (diskId === '') throw new DomainError('INVALID_REQUEST', `controller ${senderId} did not send its disk ID`);
    await this.#saves.run(async () => {
      if (this.#disks.has(senderId)) return;
      const disks = new Map(this.#disks).set(senderId, diskId);
      const { disk, path, checksum } = this.#options;
      await disk.writeFileAtomic(path, encodeDisks(disks, checksum));
      this.#disks.set(senderId, diskId);
      this.#options.logger.info(
        { controller: senderId, diskId },
        'first message from a controller; recorded its disk ID',
      );
    });
    return this.#disks.get(senderId) ?? diskId;
  }
}

/** Encodes the disks as human-readable JSON, with their CRC-32. */
function encodeDisks(disks: ReadonlyMap<number, string>, checksum: Checksum): Uint8Array {
  const byId = Object.fromEntries(disks);
  const text = JSON.stringify({ disks: byId, crc32: crcOf(byId, checksum) }, undefined, 2);
  return new TextEncoder().encode(`${text}\n`);
}

function decodeDisks(
  bytes: Uint8Array,
  { path, checksum }: Pick<RaftIdentityOptions, 'path' | 'checksum'>,
): Map<number, string> {
  const { disks, crc32 } = parse(bytes, path);
  // A corrupt disk ID could let a wiped disk in.
  if (crc32 !== crcOf(disks, checksum)) throw damaged(path);
  return new Map(Object.entries(disks).map(([id, diskId]) => [Number(id), String(diskId)]));
}

function parse(bytes: Uint8Array, path: string): { disks: Record<string, unknown>; crc32: unknown } {
  try {
    const { disks, crc32 } = JSON.parse(new TextDecoder().decode(bytes)) as Record<string, unknown>;
    if (typeof disks === 'object' && disks !== null) return { disks: disks as Record<string, unknown>, crc32 };
  } catch (cause) {
    throw damaged(path, cause);
  }
  throw damaged(path);
}

function crcOf(disks: Record<string, unknown>, checksum: Checksum): number {
  return checksum.crc32(new TextEncoder().encode(JSON.stringify(disks)));
}

function damaged(path: string, cause?: unknown): DomainError {
  return new DomainError('CORRUPT_LOG', `${path} is corrupt: restore it from a copy of this disk`, { cause });
}
