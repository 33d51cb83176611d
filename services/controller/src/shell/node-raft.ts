/**
 * Wires together a node's consensus layer: the storage, the Raft driver and the parts that talk to them. These refer to
 * each other, so none is called until all have been constructed.
 */
import { MetadataImage } from '@fleetmq/metadata';
import { emptyConfState, memberIds, noIndex, noTerm, type RaftLogger } from '@fleetmq/raft';
import { DomainError, type Logger, type LogIndex, type Term, whenAborted } from '@fleetmq/shared';
import type { Membership } from '../domain/membership.ts';
import type { PeerAddress } from '../domain/peers.ts';
import { decodeMembership } from '../wire/membership.ts';
import { encodeImage } from '../wire/snapshot.ts';
import { LoadedMetadata } from './metadata/loaded-metadata.ts';
import type { StateMachine } from './metadata/state-machine.ts';
import { createAsk, createMembership } from './node-members.ts';
import type { NodePorts, Start } from './node-ports.ts';
import { AddressBook } from './quorum/address-book.ts';
import { ClusterName } from './quorum/cluster-name.ts';
import { PeerChecks } from './quorum/peer-checks.ts';
import { Quorum } from './quorum/quorum.ts';
import { watchForDiskStall } from './raft/disk-stall-watch.ts';
import { LeaderProbe, type LeaderProbeOptions } from './raft/leader-probe.ts';
import { LeadershipState } from './raft/leadership.ts';
import { LinearReads } from './raft/linear-reads.ts';
import { Proposals } from './raft/propose.ts';
import { RaftDriver } from './raft/raft-driver.ts';
import { RaftIdentity } from './raft/raft-identity.ts';
import { RaftInbox } from './raft/raft-inbox.ts';
import { appendBytesMax } from './raft/raft-outbox.ts';
import { RaftPeers, type RaftPeersOptions } from './raft/raft-peers.ts';
import { SnapshotReceiver } from './raft/snapshot-receiver.ts';
import { DiskReserve } from './storage/disk-reserve.ts';
import { DiskRaftStorage, type RaftStorageOptions } from './storage/raft-storage.ts';

export async function openStorage({
  config,
  folder,
  endpoints,
  ports,
  opened,
}: Omit<Start, 'ports' | 'conditions' | 'guard'> & {
  readonly ports: Pick<NodePorts, 'checksum' | 'logger'>;
}): Promise<DiskRaftStorage> {
  const storage = await DiskRaftStorage.open({
    disk: folder.disk,
    folder: 'raft',
    checksum: ports.checksum,
    logger: ports.logger,
    first: firstState(config.quorum.join, [...endpoints.keys()]),
    segmentBytes: config.raft['segment-bytes'],
  });
  opened.defer(() => storage.close());
  return storage;
}

/** A joining node starts with nothing, not even a configuration. It gets everything from the leader's snapshot. */
function firstState(join: boolean, voters: readonly number[]): RaftStorageOptions['first'] {
  const data = encodeImage(new MetadataImage());
  if (join) return { index: noIndex, term: noTerm, confState: emptyConfState, data };
  return { index: 1 as LogIndex, term: 1 as Term, confState: { ...emptyConfState, voters }, data };
}

export type RaftParts = Awaited<ReturnType<typeof createRaft>>;

export async function createRaft(start: Start, storage: DiskRaftStorage, stateMachine: StateMachine) {
  const { config, endpoints, ports, guard, opened } = start;
  const { clock, timers, checksum, transportAt } = ports;
  const controllerId = config.node.id;
  const electionTimeoutMs = config.raft['election-timeout-ms'];
  const appliedIndex = () => stateMachine.appliedIndex;

  const driver: RaftDriver = new RaftDriver({
    ...driverOptions(start),
    storage,
    stateMachine,
    send: (message) => (RaftInbox.isAnswer(message) ? inbox.answer(message) : peers.send(message)),
    // A lagging leader may still send to a removed node, which must not report it as its leader.
    onLeadership: (next) =>
      leadership.update(
        quorumMembers.memberStatus.state === 'removed' ? { ...next, role: 'StateFollower', leaderId: 0 } : next,
      ),
    onReadState: (state) => reads.confirmed(state),
    onFatal: (error) => onFatal(error),
  });
  opened.defer(() => driver.stop());
  const membership = () => stateMachine.membership;
  const addresses = new AddressBook(endpoints, membership());
  const leadership = new LeadershipState(addresses, driver.leadership);
  const forgetLeader = (): void => leadership.update({ role: 'StateFollower', leaderId: 0, term: leadership.term });
  const onFatal = once((error: unknown) => {
    forgetLeader();
    // A node that has lost its directory stays up to report that.
    if (!guard.lost.aborted) ports.onFatal(error);
  });

  const hasFirstVoters = storage.initialState().confState.voters.length > 0;
  const identity = await openIdentity(start, {
    driver,
    membership,
    hasFirstVoters,
    clusterId: () => clusterName.known,
  });
  const transportTo = ports.transportTo ?? ((id: number) => transportAt(addressOf(addresses, id)));
  const peers = createPeers(start, {
    identity,
    driver,
    transportTo,
    onHeard: (id) => quorum.heard(id),
    onRemoved: (by) => quorumMembers.memberStatus.removed(`reported by controller ${by}`),
  });
  const inbox = new RaftInbox({ step: (message) => driver.step(message), timers, answerTimeoutMs: electionTimeoutMs });
  const snapshots = new SnapshotReceiver({
    controllerId,
    identity,
    checksum,
    snapshotBytesMax: config.raft['snapshot-bytes-max'],
    answerTimeoutMs: 30_000,
  });
  const known = { controllerId, driver, storage, identity, leadership, addresses, membership, appliedIndex };
  const quorum = new Quorum({ ...known, clock, timers, logger: ports.logger, electionTimeoutMs });
  probeLeader(start, { driver, transportTo, silenceMs: (id) => quorum.silenceOfMs(id) });
  opened.defer(whenAborted(guard.lost, () => void withdraw(driver, quorum, forgetLeader)));

  const loaded = opened.use(new LoadedMetadata({ stateMachine, leadership, transportTo, clock, timers }));
  const { proposals, reserve } = createProposals(start, loaded, { driver, leadership, quorum });
  const reads = new LinearReads({ driver, leadership, appliedIndex, timers, timeoutMs: 5_000 });
  opened.defer(() => reads.close());
  const clusterName = createClusterName(start, { stateMachine, proposals, leadership, onFatal });
  const ask = createAsk(transportAt, electionTimeoutMs);
  const quorumMembers = createMembership(start, {
    ...known,
    quorum,
    reads,
    clusterName,
    featuresInUse: () => loaded.image.cluster.features,
    forgetLeader,
    ask,
  });
  const peerChecks = createPeerChecks(start, { driver, clusterName, reserve, transportTo });
  const consensus = { driver, leadership, inbox, snapshots, proposals, reserve, reads, peerChecks, transportTo };
  return { ...consensus, ...quorumMembers, identity, quorum, addresses, ask, loaded, clusterName };
}

function createPeerChecks(
  { config, conditions }: Start,
  parts: { readonly driver: RaftDriver; readonly clusterName: ClusterName; readonly reserve: DiskReserve } & Pick<
    RaftPeersOptions,
    'transportTo'
  >,
): PeerChecks {
  const { driver, clusterName, reserve, transportTo } = parts;
  return new PeerChecks({
    controllerId: config.node.id,
    clusterId: () => clusterName.known,
    memberIds: () => memberIds(driver.confState),
    transportTo,
    isOutOfSpace: () => reserve.isExhausted,
    impairment: () => conditions.nodeImpairment(),
  });
}

/**
 * Takes a node without a data directory out of the quorum. It can store nothing, but its heartbeats would keep it the leader,
 * or make it look healthy. A sole voter continues, so that brokers and clients can still read the metadata.
 */
async function withdraw(driver: RaftDriver, quorum: Quorum, forgetLeader: () => void): Promise<void> {
  const { voters, votersOutgoing } = driver.confState;
  if (voters.length === 1 && votersOutgoing.length === 0) return;
  await quorum.handOver();
  await driver.stop();
  forgetLeader();
}

function probeLeader(
  { config, ports, opened }: Start,
  parts: Pick<LeaderProbeOptions, 'driver' | 'transportTo' | 'silenceMs'>,
): void {
  const timing = { heartbeatMs: config.raft['heartbeat-ms'], electionTimeoutMs: config.raft['election-timeout-ms'] };
  opened.use(new LeaderProbe({ ...ports, ...parts, ...timing, controllerId: config.node.id }));
}

function createPeers(
  { config, ports, opened }: Start,
  parts: Pick<RaftPeersOptions, 'identity' | 'driver' | 'transportTo' | 'onHeard' | 'onRemoved'>,
): RaftPeers {
  const { clock, timers, checksum, logger } = ports;
  return opened.use(
    new RaftPeers({
      ...parts,
      clock,
      timers,
      checksum,
      logger,
      heartbeatMs: config.raft['heartbeat-ms'],
      callTimeoutMs: config.raft['election-timeout-ms'],
      snapshots: {
        chunkBytes: 256 * 1024,
        bytesPerSecond: config.raft['snapshot-bytes-per-second'],
        stallTimeoutMs: 5_000,
        answerTimeoutMs: 30_000,
      },
    }),
  );
}

function openIdentity(
  { config, folder, endpoints, ports }: Start,
  parts: {
    readonly driver: RaftDriver;
    readonly membership: () => Membership;
    readonly clusterId: () => string;
    /** False for a node that is waiting to be added. */
    readonly hasFirstVoters: boolean;
  },
): Promise<RaftIdentity> {
  const { driver, membership, clusterId, hasFirstVoters } = parts;
  return RaftIdentity.open({
    controllerId: config.node.id,
    diskId: folder.diskId,
    clusterId,
    members: new Set(hasFirstVoters ? endpoints.keys() : []),
    membership,
    unapplied: () =>
      driver
        .unappliedConfChanges()
        .filter(({ context }) => context.length > 0)
        .map(({ context }) => decodeMembership(context)),
    disk: folder.disk,
    path: 'raft/peers.json',
    checksum: ports.checksum,
    logger: ports.logger,
  });
}

function createClusterName(
  { folder, ports, opened }: Start,
  parts: {
    readonly stateMachine: StateMachine;
    readonly proposals: Proposals;
    readonly leadership: LeadershipState;
    readonly onFatal: (error: unknown) => void;
  },
): ClusterName {
  const { stateMachine, ...rest } = parts;
  const clusterName = new ClusterName({
    ...rest,
    clusterId: () => stateMachine.view.cluster.clusterId,
    boundTo: () => folder.clusterId,
    bind: (clusterId) => folder.bindCluster(clusterId),
    random: ports.random,
    logger: ports.logger,
  });
  opened.defer(() => clusterName.settled());
  return clusterName;
}

function driverOptions({ config, ports }: Start) {
  const { raft } = config;
  return {
    raft: {
      id: config.node.id,
      random: () => ports.random.next(),
      logger: raftLogger(ports.logger.child({ part: 'raft' })),
      electionTicks: Math.max(2, Math.round(raft['election-timeout-ms'] / raft['heartbeat-ms'])),
      maxSizePerMsg: appendBytesMax,
      // In-flight appends share one link, and all of them must arrive before their calls time out.
      maxInflightBytes: 4 * appendBytesMax,
    },
    clock: ports.clock,
    timers: ports.timers,
    logger: ports.logger,
    tickMs: raft['heartbeat-ms'],
    snapshotEntries: raft['snapshot-entries'],
    failpoint: ports.failpoint,
  };
}

function createProposals(
  { config, folder, ports, conditions, guard, opened }: Start,
  loaded: LoadedMetadata,
  {
    driver,
    leadership,
    quorum,
  }: { readonly driver: RaftDriver; readonly leadership: LeadershipState; readonly quorum: Quorum },
): { readonly proposals: Proposals; readonly reserve: DiskReserve } {
  const { clock, timers, logger } = ports;
  const reserveBytes = config.limits['disk-reserve-bytes'];
  const handOver = (): Promise<boolean> => quorum.handOver();
  opened.use(watchForDiskStall({ writeMs: () => driver.writeMs, clock, timers, logger, handOver }));
  const reserve = opened.use(
    new DiskReserve({ disk: folder.disk, clock, conditions, timers, logger, reserveBytes, handOver }),
  );
  const proposals = new Proposals({
    driver,
    leadership,
    featuresInUse: () => loaded.image.cluster.features,
    clock,
    timers,
    pendingMax: config.limits.proposals,
    timeoutMs: 10_000,
    commandBytesMax: 8 * 1024 * 1024,
    refusal: (command) => storageRefusal(guard) ?? reserve.refusal(command),
  });
  opened.defer(() => proposals.close());
  return { proposals, reserve };
}

function storageRefusal({ problem }: Start['guard']): DomainError | undefined {
  return problem && new DomainError('NOT_AVAILABLE', problem.message, { retryAfterMs: 1_000 });
}

function once<Argument>(call: (argument: Argument) => void): (argument: Argument) => void {
  let isDone = false;
  return (argument) => {
    if (isDone) return;
    isDone = true;
    call(argument);
  };
}

function addressOf(addresses: AddressBook, id: number): PeerAddress {
  const address = addresses.get(id);
  if (address === undefined) throw new DomainError('NOT_AVAILABLE', `the address of controller ${id} is unknown`);
  return address;
}

function raftLogger(logger: Logger): RaftLogger {
  return {
    debug: (line, fields = {}) => logger.debug(fields, line),
    info: (line, fields = {}) => logger.info(fields, line),
    warn: (line, fields = {}) => logger.warn(fields, line),
  };
}
