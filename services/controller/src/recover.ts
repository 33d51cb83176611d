/**
 * Begins the quorum anew with one controller, when most of the others are lost for good: no majority will ever agree on anything
 * again, nor on new members. Everything in the log of this one counts as committed; it becomes the only member, and others are added
 * as new ones. An operator asks for it, and answers for it that no other controller of the old quorum runs again.
 * All that is written is one snapshot, and nothing is served meanwhile. After a crash in the middle it can be repeated.
 * Compare: etcd's `--force-new-cluster`.
 */
import { emptyConfState } from '@fleetmq/raft';
import { DomainError, type Logger, type LogIndex, type MetadataVersion, type Term } from '@fleetmq/shared';
import { nodeChecksum, nodeRandom, openDataFolder } from '@fleetmq/shared/runtime';
import type { ControllerConfig } from './config.ts';
import { eventsAfterLoss, indexAfterLoss, membersAfterLoss } from './domain/after-loss.ts';
import { isRetired, type Member } from './domain/membership.ts';
import { parsePeers } from './domain/peers.ts';
import { StateMachine } from './shell/metadata/state-machine.ts';
import { openStorage } from './shell/node-raft.ts';
import { AddressBook } from './shell/quorum/address-book.ts';
import type { DiskRaftStorage } from './shell/storage/raft-storage.ts';
import { encodeImage } from './wire/snapshot.ts';

/** INVALID_CONFIG when the folder holds no metadata, or is that of a controller that was removed. */
export async function recoverQuorum(config: ControllerConfig, logger: Logger): Promise<void> {
  const { id } = config.node;
  const endpoints = parsePeers(config.quorum.peers, id, true);
  await using opened = new AsyncDisposableStack();
  const place = { path: config.data.folder, role: 'controller', nodeId: id, random: nodeRandom } as const;
  const folder = opened.use(await openDataFolder(place));
  const storage = await openStorage({ config, folder, endpoints, ports: { checksum: nodeChecksum, logger }, opened });
  const { hardState, confState } = storage.initialState();
  const stateMachine = withWholeLog(storage);
  // One that was added later need not be in quorum.peers.
  const { host = '', port = 0 } = new AddressBook(endpoints, stateMachine.membership).get(id) ?? {};
  const survivor = { controllerId: id, host, port, diskId: folder.diskId };
  requireMember(stateMachine, survivor, config);
  const { appliedIndex: lastIndex, appliedTerm: lastTerm } = stateMachine;
  await beginAnew(storage, stateMachine, survivor);
  logger.warn(
    { audit: true, ...confState, commit: hardState.commit, lastIndex, lastTerm },
    'this controller is the only one from now on: start it without quorum.recover, and no other one with its old folder',
  );
}

/** As if all of the log were committed: whoever had been elected with it would have committed it. */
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
    throw new DomainError('INVALID_CONFIG', `quorum.recover: ${data.folder} holds no metadata of a cluster`);
  }
  if (isRetired(membership, controllerId, diskId)) {
    throw new DomainError(
      'INVALID_CONFIG',
      `quorum.recover: controller ${controllerId} had been removed: take another one`,
    );
  }
}

async function beginAnew(
  storage: DiskRaftStorage,
  { image, membership }: StateMachine,
  survivor: Member,
): Promise<void> {
  const index = indexAfterLoss(storage.lastIndex());
  image.apply(index as number as MetadataVersion, eventsAfterLoss(image));
  const data = encodeImage(image, membersAfterLoss(membership, survivor));
  const term = (storage.initialState().hardState.term + 1) as Term;
  const snapshot = { index, term, confState: { ...emptyConfState, voters: [survivor.controllerId] }, data };
  await storage.persist([{ term, vote: 0, commit: index, entries: [], snapshot }]);
}
