/** Sends a heartbeat to another broker (SendHeartbeat) to check that it is alive under the expected registration. */
import { BrokerReplicationService } from '@fleetmq/gen/broker/replication';
import { apiVersion } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';
import { assertOk } from '../assert-ok.ts';
import type { ReplicatorOptions } from './link-options.ts';

/**
 * `signal` provides the timeout. Rejects with the peer's error, with STALE_BROKER_EPOCH if an earlier incarnation of
 * the peer responds, or with NOT_AVAILABLE or TIMEOUT.
 */
export async function askPeer(
  options: ReplicatorOptions,
  peer: { readonly brokerId: number; readonly brokerEpoch: number },
  signal: AbortSignal,
): Promise<void> {
  const { addressOf, transportOf, clusterId, localId, brokerEpoch, metadataVersion } = options;
  const address = addressOf(peer.brokerId);
  if (address === undefined)
    throw new DomainError('NOT_AVAILABLE', `the address of broker ${peer.brokerId} is unknown`);
  const { message } = await transportOf(address.url).unary(
    BrokerReplicationService.method.sendHeartbeat,
    signal,
    undefined,
    undefined,
    {
      version: apiVersion,
      clusterId: clusterId(),
      brokerId: localId,
      brokerEpoch: BigInt(brokerEpoch()),
      targetId: peer.brokerId,
      metadataVersion: BigInt(metadataVersion()),
    },
  );
  assertOk(message);
  if (message.brokerEpoch >= BigInt(peer.brokerEpoch)) return;
  throw new DomainError(
    'STALE_BROKER_EPOCH',
    `broker ${peer.brokerId} responded with a different broker epoch, ${message.brokerEpoch}`,
  );
}
