/** Applies `domain/stale-directory.ts` to each message from a leader, before the Raft core sees it. */
import type { AppendEntriesRequest } from '@fleetmq/gen/controller/raft';
import { staleDirectoryError } from '../../domain/stale-directory.ts';
import type { NodePorts } from '../node-ports.ts';
import type { RaftParts } from '../node-raft.ts';

/** Throws INVALID_CONFIG, after it has asked the process to stop. */
export type DirectoryCheck = (request: AppendEntriesRequest) => void;

export function directoryCheck(raft: RaftParts, ports: NodePorts): DirectoryCheck {
  const { driver, clusterName, identity } = raft;
  const { onStaleDirectory, server } = ports;
  const { controllerId } = identity;
  let hasReported = false;
  return ({ envelope, term, heartbeat, leaderCommit }) => {
    if (onStaleDirectory === undefined || envelope === undefined || identity.wasRemoved(envelope)) return;
    const { voters, votersOutgoing } = driver.confState;
    const isOnlyVoter = voters.length === 1 && votersOutgoing.length === 0 && voters[0] === controllerId;
    const error = staleDirectoryError(
      { ...envelope, term: Number(term), acknowledgedIndex: heartbeat ? Number(leaderCommit) : 0 },
      {
        controllerId,
        diskId: identity.diskOf(controllerId) ?? '',
        clusterId: clusterName.known,
        term: driver.durableTerm,
        lastIndex: driver.summary().lastIndex,
        isSoleVoter: isOnlyVoter && driver.unappliedConfChanges().length === 0,
        isServer: server !== undefined,
      },
    );
    if (error === undefined) return;
    if (!hasReported) onStaleDirectory(error);
    hasReported = true;
    throw error;
  };
}
