/**
 * Keeps a controller in open mode away from data that has been secured, unless the operator has set `security.confirm-open`.
 * The stored log is checked before any listener opens, because a controller without a quorum never applies it. The metadata is
 * checked from then on, because a new or lagging controller learns only from the leader that the cluster is secured.
 */
import { isSecuredData, securedDataError, securityKey } from '@fleetmq/metadata';
import type { DomainError, LogIndex } from '@fleetmq/shared';
import { decodeCommand } from '../../wire/commands.ts';
import { splitEntryData } from '../../wire/entry-data.ts';
import type { DiskRaftStorage } from '../storage/raft-storage.ts';
import type { LoadedMetadata } from './loaded-metadata.ts';
import type { StateMachine } from './state-machine.ts';

/** Throws INVALID_CONFIG if the snapshot in `stateMachine` and the entries after it leave any token key. */
export function refuseSecuredLog(storage: DiskRaftStorage, stateMachine: StateMachine): void {
  const keys = new Set(stateMachine.image.security.list('token-key').map(securityKey));
  const from = (stateMachine.appliedIndex + 1) as LogIndex;
  const to = (storage.lastIndex() + 1) as LogIndex;
  const entries = from < to ? storage.entries(from, to, Number.POSITIVE_INFINITY) : [];
  for (const { type, data } of entries ?? []) {
    if (type !== 'EntryNormal' || data.length === 0) continue;
    const command = decodeCommand(splitEntryData(data).command);
    if (command.kind !== 'alter-security') continue;
    for (const key of command.remove) keys.delete(key);
    for (const entry of command.put) if (entry.kind === 'token-key') keys.add(securityKey(entry));
  }
  if (keys.size > 0) throw securedDataError();
}

/** Only loaded metadata counts, because the log of a cluster that was opened again passes through its secured past. */
export function watchForSecuredData(
  stateMachine: StateMachine,
  loaded: LoadedMetadata,
  onSecuredData: (error: DomainError) => void,
): void {
  let isReported = false;
  const check = (): void => {
    if (isReported || !loaded.isLoaded || !isSecuredData(stateMachine.image.security)) return;
    isReported = true;
    onSecuredData(securedDataError());
  };
  loaded.onLoaded(check);
  stateMachine.addListener({ onEvents: check, onRestore: check });
}
