/** The rules between a controller's settings. None of them opens a file or a port. */
import { DomainError } from '@fleetmq/shared';
import { nodeTlsFiles } from '@fleetmq/shared/node';
import type { ControllerConfig } from './config.ts';
import { parsePeers } from './domain/peers.ts';

/** Throws INVALID_CONFIG for settings with which a controller cannot start. */
export function checkSettings(config: ControllerConfig): void {
  checkConfig(config);
  nodeTlsFiles(config.security);
  parsePeers(config.quorum.peers, config.node.id, config.quorum.join);
}

export function checkConfig(config: ControllerConfig): void {
  const { raft, broker, security } = config;
  if (security.bootstrap.reset && security.bootstrap['password-file'] === undefined) {
    throw new DomainError('INVALID_CONFIG', 'security.bootstrap.reset needs security.bootstrap.password-file');
  }
  // If it were left in place, it would let a later slip open the data again.
  if (security.mode === 'secured' && security['confirm-open']) {
    throw new DomainError('INVALID_CONFIG', 'security.confirm-open contradicts security.mode = secured: remove it');
  }
  if (raft['heartbeat-ms'] * 2 > raft['election-timeout-ms']) {
    throw new DomainError(
      'INVALID_CONFIG',
      `raft.heartbeat-ms (${raft['heartbeat-ms']}) must be at most half of ` +
        `raft.election-timeout-ms (${raft['election-timeout-ms']})`,
    );
  }
  if (broker['heartbeat-ms'] * 2 > broker['session-timeout-ms']) {
    throw new DomainError(
      'INVALID_CONFIG',
      `broker.heartbeat-ms (${broker['heartbeat-ms']}) must be at most half of ` +
        `broker.session-timeout-ms (${broker['session-timeout-ms']})`,
    );
  }
}
