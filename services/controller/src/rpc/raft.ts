/**
 * ControllerRaftService: Raft messages as RPCs, and the operators' quorum calls. AppendEntries uses a raw handler
 * because every command waits for it.
 */
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import type { ServiceImpl } from '@connectrpc/connect';
import {
  AddPeerResponseSchema,
  AppendEntriesRequestSchema,
  AppendEntriesResponseSchema,
  ControllerRaftService,
  InstallSnapshotResponseSchema,
  PreVoteResponseSchema,
  type RaftEnvelope,
  ReadIndexResponseSchema,
  RemovePeerResponseSchema,
  TimeoutNowResponseSchema,
  TransferControllerLeadershipResponseSchema,
  type VoteRequest,
  VoteResponseSchema,
} from '@fleetmq/gen/controller/raft';
import { checkVersion } from '@fleetmq/metadata/wire';
import { type ServiceRoutes, serviceRoutes } from '@fleetmq/rpc';
import { DomainError } from '@fleetmq/shared';
import type { GatewayWatches } from '../shell/metadata/gateway-watches.ts';
import type { ClusterName } from '../shell/quorum/cluster-name.ts';
import type { DirectoryCheck } from '../shell/quorum/directory-check.ts';
import type { MemberChanges } from '../shell/quorum/member-changes.ts';
import type { MemberStatus } from '../shell/quorum/member-status.ts';
import type { PeerChecks } from '../shell/quorum/peer-checks.ts';
import type { Quorum } from '../shell/quorum/quorum.ts';
import type { LinearReads } from '../shell/raft/linear-reads.ts';
import type { RaftDriver } from '../shell/raft/raft-driver.ts';
import type { Claim, RaftIdentity } from '../shell/raft/raft-identity.ts';
import type { RaftInbox } from '../shell/raft/raft-inbox.ts';
import type { SnapshotReceiver } from '../shell/raft/snapshot-receiver.ts';
import { memberFromProto } from '../wire/membership.ts';
import { quorumToProto, reportedConfiguration } from '../wire/quorum.ts';
import * as wire from '../wire/raft-messages.ts';

export interface RaftRoutesOptions {
  readonly controllerId: number;
  readonly driver: RaftDriver;
  readonly inbox: RaftInbox;
  readonly identity: RaftIdentity;
  readonly snapshots: SnapshotReceiver;
  readonly reads: LinearReads;
  readonly quorum: Quorum;
  readonly members: MemberChanges;
  readonly memberStatus: MemberStatus;
  readonly gateways: GatewayWatches;
  readonly peerChecks: PeerChecks;
  readonly checkDirectory: DirectoryCheck;
  readonly clusterName: Pick<ClusterName, 'known'>;
}

export function raftRoutes(options: RaftRoutesOptions): ServiceRoutes {
  const { controllerId, driver, inbox, identity, snapshots, quorum } = options;
  const endsOf = async (envelope: RaftEnvelope | undefined, claim?: Claim): Promise<wire.Ends> => {
    const from = await identity.check(envelope, claim);
    quorum.heard(from);
    return { from, to: controllerId };
  };
  const vote = async (request: Omit<VoteRequest, '$typeName' | 'preVote'>, isPreVote: boolean, signal: AbortSignal) => {
    if (identity.isRetired(request.envelope)) {
      return { term: BigInt(driver.durableTerm), removed: true, envelope: identity.answerTo(request.envelope) };
    }
    const isAhead = quorum.isBehind(wire.lastEntryFromProto(request));
    const ends = await endsOf(request.envelope, { kind: 'candidate', isAhead });
    const answer = await inbox.ask(wire.voteFromProto(request, ends, isPreVote), { signal });
    return wire.verdict(answer, identity.answerTo(request.envelope));
  };
  return serviceRoutes(
    ControllerRaftService,
    {
      async appendEntries(bytes: Uint8Array, { signal }: { signal: AbortSignal }) {
        const request = fromBinary(AppendEntriesRequestSchema, bytes);
        checkVersion(request.version);
        options.checkDirectory(request);
        const ends = await endsOf(request.envelope, { kind: 'leader' });
        const answer = await inbox.ask(wire.appendFromProto(request, ends), { signal });
        return toBinary(AppendEntriesResponseSchema, wire.appendResponse(answer, identity.answerTo(request.envelope)));
      },
    },
    {
      async requestVote(request, { signal }) {
        return create(VoteResponseSchema, await vote(request, request.preVote, signal));
      },
      async preVote(request, { signal }) {
        return create(PreVoteResponseSchema, await vote(request, true, signal));
      },
      async installSnapshot(requests, { signal }) {
        const { sender, message, receivedBytes } = await snapshots.receive(requests, signal);
        const envelope = identity.answerTo(sender);
        if (message === undefined) {
          const term = BigInt(driver.durableTerm);
          return create(InstallSnapshotResponseSchema, { term, receivedBytes: BigInt(receivedBytes), envelope });
        }
        const answer = await inbox.ask(message, { signal, timeoutMs: snapshots.answerTimeoutMs });
        return wire.snapshotResponse(answer, envelope, receivedBytes);
      },
      async timeoutNow(request) {
        const message = wire.timeoutNowFromProto(request, await endsOf(request.envelope));
        quorum.requireLeaderOfTerm(message);
        driver.step(message);
        return create(TimeoutNowResponseSchema, {
          term: BigInt(driver.durableTerm),
          envelope: identity.answerTo(request.envelope),
        });
      },
      ...operatorCalls(options),
    },
  );
}

type OperatorCalls = Pick<
  ServiceImpl<typeof ControllerRaftService>,
  'addPeer' | 'removePeer' | 'getConfiguration' | 'readIndex' | 'transferControllerLeadership'
>;

/** The calls that come from outside the controllers' Raft cores. */
function operatorCalls(options: RaftRoutesOptions): OperatorCalls {
  const { controllerId, driver, identity, reads, quorum, members, memberStatus, clusterName } = options;
  return {
    async addPeer(request, { signal }) {
      const { peer, learnerOnly } = request;
      if (peer === undefined)
        throw new DomainError('INVALID_REQUEST', 'peer is required: it names the controller to add');
      await members.add({ ...memberFromProto(peer), learnerOnly }, signal);
      return create(AddPeerResponseSchema, { configuration: reportedConfiguration(quorum.report()) });
    },
    async removePeer(request, { signal }) {
      await members.remove(request.controllerId, { force: request.force, signal });
      return create(RemovePeerResponseSchema, { configuration: reportedConfiguration(quorum.report()) });
    },
    async getConfiguration(request, { signal }) {
      if (request.linearizable) await reads.read(signal);
      const { checkControllerIds: ids } = request;
      const peerCheck = ids.length === 0 ? undefined : await options.peerChecks.check(ids, signal);
      const { known: clusterId } = clusterName;
      return quorumToProto(quorum.report(), {
        diskId: identity.diskOf(controllerId) ?? '',
        state: memberStatus.state,
        clusterId,
        watchers: options.gateways.list(),
        peerCheck,
      });
    },
    async readIndex(request, { signal }) {
      if (request.envelope !== undefined) await identity.check(request.envelope);
      const index = await reads.read(signal);
      return create(ReadIndexResponseSchema, {
        index: BigInt(index),
        term: BigInt(driver.durableTerm),
        leaderId: controllerId,
      });
    },
    async transferControllerLeadership(request, { signal }) {
      const { leaderId, term } = await quorum.transferLeadership(request.targetId, signal);
      return create(TransferControllerLeadershipResponseSchema, { leaderId, term: BigInt(term) });
    },
  };
}
