/**
 * Wires up a node's quorum membership: changing the members, detecting its own removal and querying other controllers.
 */
import type { Transport } from '@connectrpc/connect';
import type { FeatureLevels } from '@fleetmq/metadata';
import { authorityOf } from '@fleetmq/metadata';
import type { LogIndex } from '@fleetmq/shared';
import type { Membership } from '../domain/membership.ts';
import type { PeerAddress } from '../domain/peers.ts';
import type { Start } from './node-ports.ts';
import type { AddressBook } from './quorum/address-book.ts';
import { askController } from './quorum/ask-controller.ts';
import type { ClusterName } from './quorum/cluster-name.ts';
import { MemberChanges } from './quorum/member-changes.ts';
import { MemberStatus } from './quorum/member-status.ts';
import type { Quorum } from './quorum/quorum.ts';
import { ConfProposals } from './raft/conf-proposals.ts';
import type { LeadershipState } from './raft/leadership.ts';
import type { LinearReads } from './raft/linear-reads.ts';
import type { RaftDriver } from './raft/raft-driver.ts';
import type { RaftIdentity } from './raft/raft-identity.ts';

/** Asks the controller at an address to describe itself. Throws INVALID_REQUEST if none responds in time. */
export type AskAt = (address: Address, signal: AbortSignal) => ReturnType<typeof askController>;
export type Address = Pick<PeerAddress, 'host' | 'port'>;

export interface MembershipDeps {
  readonly controllerId: number;
  readonly driver: RaftDriver;
  readonly identity: RaftIdentity;
  readonly leadership: LeadershipState;
  readonly addresses: AddressBook;
  readonly quorum: Quorum;
  readonly reads: LinearReads;
  readonly clusterName: ClusterName;
  readonly membership: () => Membership;
  readonly featuresInUse: () => FeatureLevels;
  readonly appliedIndex: () => LogIndex;
  readonly forgetLeader: () => void;
  readonly ask: AskAt;
}

export interface MembershipParts {
  readonly memberStatus: MemberStatus;
  readonly confProposals: ConfProposals;
  readonly members: MemberChanges;
}

export function createMembership(
  { config, folder, ports, opened }: Start,
  { forgetLeader, ask, clusterName, ...known }: MembershipDeps,
): MembershipParts {
  const { clock, timers, logger } = ports;
  const { driver, addresses, quorum, leadership } = known;
  const electionTimeoutMs = config.raft['election-timeout-ms'];
  const memberStatus = opened.use(
    new MemberStatus({
      ...known,
      diskId: folder.diskId,
      confState: () => driver.confState,
      addresses: () => addresses.addresses(),
      ask,
      silenceMs: () => quorum.silenceMs(),
      onRemoved: () => {
        driver.quiet();
        forgetLeader();
      },
      clock,
      timers,
      logger,
      askAfterMs: 3 * electionTimeoutMs,
    }),
  );
  const proposals = opened.use(new ConfProposals({ driver, leadership, timers, logger }));
  const members = opened.use(
    new MemberChanges({
      ...known,
      proposals,
      clusterId: () => clusterName.known,
      askJoiner: ask,
      clock,
      timers,
      logger,
      electionTimeoutMs,
      checkMs: config.raft['heartbeat-ms'],
    }),
  );
  return { memberStatus, confProposals: proposals, members };
}

export function createAsk(transportAt: (address: Address) => Transport, electionTimeoutMs: number): AskAt {
  const timeoutMs = Math.max(1_000, 2 * electionTimeoutMs);
  return (address, signal) => askController(transportAt(address), { place: authorityOf(address), timeoutMs, signal });
}
