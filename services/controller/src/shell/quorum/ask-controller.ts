/** Queries the controller at an address about itself and its quorum (GetConfiguration), before it is a peer. */
import { createClient, type Transport } from '@connectrpc/connect';
import { ControllerRaftService, type GetConfigurationResponse } from '@fleetmq/gen/controller/raft';
import { apiVersion } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';
import { toMap } from '../../wire/commands.ts';
import { toIndex } from '../../wire/raft-messages.ts';
import type { SupportedLevels } from '../metadata/feature-admin.ts';
import type { JoinerReport } from './member-changes.ts';
import type { QuorumNews } from './member-status.ts';

/** Throws INVALID_REQUEST if there is no response within `timeoutMs`, because an immediate retry would not help. */
export async function askController(
  transport: Transport,
  options: { readonly place: string; readonly timeoutMs: number; readonly signal: AbortSignal },
): Promise<JoinerReport & QuorumNews & SupportedLevels> {
  const { place, timeoutMs, signal } = options;
  let answer: GetConfigurationResponse;
  try {
    answer = await createClient(ControllerRaftService, transport).getConfiguration(
      { version: apiVersion },
      { timeoutMs, signal },
    );
  } catch (cause) {
    signal.throwIfAborted();
    throw new DomainError(
      'INVALID_REQUEST',
      `no controller is responding at ${place}: start it first, with quorum.join = true`,
      {
        cause,
      },
    );
  }
  const { controllerId, diskId, clusterId, state, features, appliedIndex, configuration } = answer;
  const { voters = [], votersOutgoing = [], learners = [], learnersNext = [] } = configuration ?? {};
  return {
    controllerId,
    diskId,
    clusterId,
    state,
    features: toMap(features),
    watchers: answer.watchers.map((each) => ({ watcher: each.watcher, features: toMap(each.features) })),
    appliedIndex: toIndex(appliedIndex),
    memberIds: [...voters, ...votersOutgoing, ...learners, ...learnersNext],
  };
}
