/** Authorizes the calls of KeyService. The gateway reads for them on its own behalf, so no broker checks them again. */
import type { TopicImage } from '@fleetmq/metadata';
import type { QuotaClient } from '@fleetmq/security';
import { type ClientAccess, callerOf, rightsOf, userOf } from '@fleetmq/security/gate';
import { ownerOf } from '@fleetmq/security/internal';
import { DomainError } from '@fleetmq/shared';
import type { KeySelection } from '@fleetmq/shared/internal';
import { configOf } from '../../domain/topic-config.ts';
import type { KeyRead } from '../../wire/keys.ts';
import { type MessageContext, ownContext } from '../messages/calls.ts';
import type { Membership, Memberships } from '../rooms/memberships.ts';
import type { Upstreams } from '../routing/upstreams.ts';
import type { Borrower } from './cached-blocks.ts';

export interface KeyCall<Request> extends Pick<Borrower, 'charge'> {
  /** Its selection has only keys that the caller may read. */
  readonly request: Request;
  readonly topic: TopicImage;
  readonly context: MessageContext;
  /** Present if the caller's token takes keys of this topic from a table. */
  readonly membership: Membership | undefined;
  /** Identifies an end user with a subject. */
  readonly owner?: string | undefined;
  /** The keys that were left out of the selection, because the request allowed that. */
  readonly deniedKeys: readonly string[];
}

interface KeyCallDeps extends Pick<ClientAccess, 'gate'> {
  readonly upstreams: Upstreams;
  readonly memberships: Memberships;
}

export async function admitKeyRead<Request extends KeyRead>(
  { upstreams, gate, memberships }: KeyCallDeps,
  asked: Request,
  context: MessageContext,
): Promise<KeyCall<Request>> {
  const { topic: name, clientId } = asked;
  const membership = await memberships.check(context, 'READ', name, asked.selection);
  const deniedKeys = membership !== undefined && asked.skipsDeniedKeys ? membership.deniedKeys : [];
  const request = withoutKeys(asked, deniedKeys);
  const rights = rightsOf(context).forKeys('READ', name, request.selection, membership?.granted);
  // A stream remembers what it has required, and the whole topic takes less memory than its partitions.
  if (request.partitions.length === 0 || rights.allows('READ', 'topic', name)) rights.require('READ', 'topic', name);
  else for (const { partition } of request.partitions) rights.require('READ', 'topic', name, partition);

  const targets = [{ partition: 0 }, ...request.partitions].map(({ partition }) => ({ topic: name, partition }));
  await upstreams.lookFor(targets);
  for (const target of targets) {
    const location = upstreams.locate(target, request.topicId);
    if (location.kind === 'missing') throw location.error;
  }
  const topic = upstreams.image.topicByName(name) as TopicImage;
  if (configOf(topic, upstreams.image.cluster).isQueue)
    throw new DomainError('INVALID_CONFIG', `${name} is a queue: follow its jobs by their receipts or IDs`);
  const caller = callerOf(context);
  const client = quotaClientOf(context, clientId);
  const charge = (bytes: number): number => gate.quotas.charge(client, 'consumeBytesPerSecond', bytes);
  const owner = caller?.endUser?.subject ? ownerOf(caller) : undefined;
  return { request, topic, context, membership, owner, deniedKeys, charge };
}

export function quotaClientOf(context: MessageContext, clientId: string): QuotaClient {
  const caller = callerOf(context);
  return { user: caller ? userOf(caller) : 'ANONYMOUS', subject: caller?.endUser?.subject, clientId };
}

/** Returns a read on the gateway's own behalf. Whoever gets its records must have been authorized. */
export function ownKeyRead(topic: TopicImage, selection: KeySelection, signal: AbortSignal): KeyCall<KeyRead> {
  const request = { clientId: '', topic: topic.name, topicId: topic.topicId, selection, partitions: [] };
  return { request, topic, context: ownContext(signal), membership: undefined, deniedKeys: [], charge: () => 0 };
}

/** A request that would be left with nothing stays as it is, and is denied. */
function withoutKeys<Request extends KeyRead>(request: Request, denied: readonly string[]): Request {
  if (denied.length === 0) return request;
  const { prefixes } = request.selection;
  const keys = new Set(request.selection.keys);
  for (const key of denied) keys.delete(key);
  return keys.size + prefixes.length === 0 ? request : { ...request, selection: { keys, prefixes } };
}
