/**
 * Restarts the quorum from one controller after most of the others are permanently lost, when no majority can agree on
 * anything again, including new members. Everything in this controller's log is treated as committed. It becomes the
 * only member, and others are then added as new members.
 *
 * An operator requests this and must ensure that no other controller from the old quorum runs again. Recovery writes a
 * single snapshot, serves no requests, and can be repeated if it crashes partway.
 *
 * A server also becomes the only replica of its partitions (`domain/servers/sole-survivor.ts`).
 *
 * Compare: etcd's `--force-new-cluster`, and k3s's `--cluster-reset`.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { authorityOf } from '@fleetmq/metadata';
import { emptyConfState } from '@fleetmq/raft';
import {
  type BrokerId,
  DomainError,
  type Logger,
  type LogIndex,
  type MetadataVersion,
  type Term,
} from '@fleetmq/shared';
import { nodeChecksum, nodeRandom, openDataFolder } from '@fleetmq/shared/node';
import type { ControllerConfig } from './config.ts';
import { eventsAfterLoss, indexAfterLoss, membersAfterLoss } from './domain/after-loss.ts';
import { isRetired, type Member } from './domain/membership.ts';
import { type PeerAddress, parsePeers } from './domain/peers.ts';
import { planSurvival, type SurvivalPlan } from './domain/servers/sole-survivor.ts';
import { StateMachine } from './shell/metadata/state-machine.ts';
import { openStorage } from './shell/node-raft.ts';
import { AddressBook } from './shell/quorum/address-book.ts';
import type { DiskRaftStorage } from './shell/storage/raft-storage.ts';
import { encodeImage } from './wire/snapshot.ts';

const connectMs = 2_000;

/** Throws INVALID_CONFIG if the data directory has no metadata or belongs to a removed controller. */
export async function recoverQuorum(
  config: ControllerConfig,
  logger: Logger,
  { isServer = false } = {},
): Promise<void> {
  const { id } = config.node;
  const endpoints = parsePeers(config.quorum.peers, id, true);
  await using opened = new AsyncDisposableStack();
  const place = { path: config.data.folder, role: 'controller', nodeId: id, random: nodeRandom } as const;
  const folder = opened.use(await openDataFolder(place));
  const storage = await openStorage({ config, folder, endpoints, ports: { checksum: nodeChecksum, logger }, opened });
  const { hardState, confState } = storage.initialState();
  const stateMachine = withWholeLog(storage);
  // A controller that was added later need not appear in quorum.peers.
  const addresses = new AddressBook(endpoints, stateMachine.membership);
  const { host = '', port = 0 } = addresses.get(id) ?? {};
  const survivor = { controllerId: id, host, port, diskId: folder.diskId };
  requireMember(stateMachine, survivor, config);
  const { appliedIndex: lastIndex, appliedTerm: lastTerm } = stateMachine;
  const survival = isServer ? planSurvival(stateMachine.image, id as BrokerId) : undefined;
  if (isServer) await Promise.all(addresses.addresses().map((each) => each.controllerId === id || requireDown(each)));
  await beginAnew(storage, stateMachine, survivor, survival);
  const role = isServer ? 'server' : 'controller';
  if (survival !== undefined) reportLosses(survival, logger);
  logger.warn(
    { audit: true, ...confState, commit: hardState.commit, lastIndex, lastTerm },
    `this ${role} is now the only member: start it without quorum.recover, and never start another ${role} with its old data directory`,
  );
}

/** Two halves of a cluster would both acknowledge writes. */
async function requireDown(peer: PeerAddress): Promise<void> {
  const socket = connect(peer.port, peer.host);
  const isUp = await once(socket, 'connect', { signal: AbortSignal.timeout(connectMs) }).then(Boolean, () => false);
  socket.destroy();
  if (!isUp) return;
  const advice = 'if a majority of the servers can run, start them instead, and otherwise stop that one first';
  const text = `server ${peer.controllerId} is still running at ${authorityOf(peer)}`;
  throw new DomainError('INVALID_CONFIG', `quorum.recover: ${text}: ${advice}`);
}

function reportLosses({ behind, lost, readOnly }: SurvivalPlan, logger: Logger): void {
  const warn = (topics: readonly string[], text: string): void => {
    if (topics.length > 0) logger.warn({ topics }, text);
  };
  logger.warn({}, 'whatever the other servers acknowledged while this one was down or cut off is lost');
  warn(behind, 'this server was not in sync for these topics, so they may lack acknowledged records');
  warn(lost, 'this server lacks partitions of these topics: delete them, and restore them from the backup');
  warn(readOnly, 'these topics refuse writes until you add servers, or lower their min.insync.replicas');
}

/** Applies the whole log as if it were committed. A leader elected with this log would have committed all of it. */
function withWholeLog(storage: DiskRaftStorage): StateMachine {
  const stateMachine = new StateMachine(storage.currentSnapshot());
  const from = (stateMachine.appliedIndex + 1) as LogIndex;
  const to = (storage.lastIndex() + 1) as LogIndex;
  const entries = from < to ? storage.entries(from, to, Number.POSITIVE_INFINITY) : [];
  for (const entry of entries ?? []) stateMachine.apply(entry);
  return stateMachine;
}

function requireMember(
  { view, membership }: StateMachine,
  { controllerId, diskId }: Member,
  { data }: ControllerConfig,
) {
  if (view.cluster.clusterId === '') {
    throw new DomainError('INVALID_CONFIG', `quorum.recover: ${data.folder} contains no cluster metadata`);
  }
  if (isRetired(membership, controllerId, diskId)) {
    throw new DomainError(
      'INVALID_CONFIG',
      `quorum.recover: controller ${controllerId} was removed from the quorum: recover from a different controller`,
    );
  }
}

async function beginAnew(
  storage: DiskRaftStorage,
  { image, membership }: StateMachine,
  survivor: Member,
  survival: SurvivalPlan | undefined,
): Promise<void> {
  const index = indexAfterLoss(storage.lastIndex());
  if (survival !== undefined) image.apply((index - 1) as MetadataVersion, survival.events);
  image.apply(index as number as MetadataVersion, eventsAfterLoss(image));
  const data = encodeImage(image, membersAfterLoss(membership, survivor));
  const term = (storage.initialState().hardState.term + 1) as Term;
  const snapshot = { index, term, confState: { ...emptyConfState, voters: [survivor.controllerId] }, data };
  await storage.persist([{ term, vote: 0, commit: index, entries: [], snapshot }]);
}
