/** Authorizes the calls of KeyService. The gateway reads for them on its own behalf, so no broker checks them again. */
import { effectiveTopicConfig, type TopicImage } from '@fleetmq/metadata';
import type { RawContext } from '@fleetmq/rpc';
import { callerOf, rightsOf, userOf } from '@fleetmq/security/gate';
import { DomainError } from '@fleetmq/shared';
import type { KeyRead } from '../../wire/keys.ts';
import type { GatewayNode } from '../node.ts';
import type { KeyCall } from './key-subscription.ts';

export async function admitKeyRead<Request extends KeyRead>(
  { upstreams, gate }: GatewayNode,
  request: Request,
  context: RawContext,
): Promise<KeyCall<Request>> {
  const { topic: name, selection, clientId } = request;
  const targets = request.partitions.map(({ partition }) => ({ topic: name, partition }));
  const rights = rightsOf(context).forKeys('READ', name, selection);
  // A stream remembers what it has required, and the whole topic takes less memory than its partitions.
  if (rights.allows('READ', 'topic', name)) rights.require('READ', 'topic', name);
  else for (const { partition } of targets) rights.require('READ', 'topic', name, partition);

  await upstreams.lookFor(targets);
  for (const target of targets) {
    const location = upstreams.locate(target, request.topicId);
    if (location.kind === 'missing') throw location.error;
  }
  const topic = upstreams.image.topicByName(name) as TopicImage;
  if (effectiveTopicConfig(topic, upstreams.image.cluster, 1).isQueue)
    throw new DomainError('INVALID_CONFIG', `${name} is a queue: follow its jobs by their receipts or IDs`);
  const caller = callerOf(context);
  const client = { user: caller ? userOf(caller) : 'ANONYMOUS', subject: caller?.endUser?.subject, clientId };
  return { request, topic, context, charge: (bytes) => gate.quotas.charge(client, 'consumeBytesPerSecond', bytes) };
}
