/**
 * The errors for a broker or gateway whose metadata is not part of the controllers' history. The controllers cannot tell
 * which of the two histories the operator wants to keep, so the advice covers both.
 */
import { DomainError } from '@fleetmq/shared';

const advice: string =
  'start the controllers with their latest data directories, or accept the loss with quorum.recover; ' +
  'if they have the latest already, stop all brokers and gateways and then start them again';

export function olderMetadata(version: number, node: string, nodeVersion: number): DomainError {
  const text = `the controllers have older metadata (version ${version}) than ${node} (version ${nodeVersion})`;
  return new DomainError('WRONG_CLUSTER', `${text}, or a different history: ${advice}`);
}

export function differentHistory(node: string, nodeVersion: number): DomainError {
  const text = `the controllers have a different history than ${node}, whose metadata version ${nodeVersion} they never had`;
  return new DomainError('WRONG_CLUSTER', `${text}: ${advice}`);
}
