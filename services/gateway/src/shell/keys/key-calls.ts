/**
 * Authorizes the reads of KeyService, Watch and History. The gateway reads for them on its own behalf, so no broker checks them
 * again. This file therefore also decides which partitions a call reads, and no reader may add one.
 */
import type { TopicImage } from '@fleetmq/metadata';
import type { QuotaClient, Rights } from '@fleetmq/security';
import { freezeRequest, isScoped, ownerOf } from '@fleetmq/security';
import { type ClientAccess, callerOf, rightsOf, userOf } from '@fleetmq/security/gate';
import type { KeySelection } from '@fleetmq/shared';
import { DomainError } from '@fleetmq/shared';
import { configOf } from '../../domain/topic-config.ts';
import type { KeyRead } from '../../wire/keys.ts';
import { type MessageContext, ownContext } from '../messages/calls.ts';
import type { Membership, Memberships } from '../rooms/memberships.ts';
import type { Upstreams } from '../routing/upstreams.ts';
import type { Borrower } from './cached-blocks.ts';

/** Whose quota and limits a read counts against. */
export interface Account {
  /** Identifies an end user with a subject. */
  readonly owner: string | undefined;
  readonly isScoped: boolean;
  readonly charge: Borrower['charge'];
}

/** Options such as limits and offsets. They cannot have a field that decides what the caller needs permission for. */
type ReadOptions = object & { readonly [Field in keyof KeyRead]?: never };

/**
 * An admitted read, which every reader of keys requires. Only this file can create one, and it is frozen. Its private field makes
 * the compiler refuse a copy with another request.
 */
class KeyCall<Request extends KeyRead> implements Account {
  readonly topic: TopicImage;
  readonly context: MessageContext;
  /** Present if the caller's token takes keys of this topic from a table. */
  readonly membership: Membership | undefined;
  /** The keys that were left out of the selection, because the request allowed that. */
  readonly deniedKeys: readonly string[];
  readonly owner: string | undefined;
  readonly isScoped: boolean;
  readonly charge: Borrower['charge'];
  readonly #request: Readonly<Request>;

  constructor(request: Request, admitted: Omit<KeyCall<KeyRead>, 'request' | 'with'>) {
    this.topic = admitted.topic;
    this.context = admitted.context;
    this.membership = admitted.membership;
    this.deniedKeys = admitted.deniedKeys;
    this.owner = admitted.owner;
    this.isScoped = admitted.isScoped;
    this.charge = admitted.charge;
    this.#request = freezeRequest(request);
    Object.freeze(this);
  }

  /** It lists every partition to read, and its selection has only keys that the caller may read. */
  get request(): Readonly<Request> {
    return this.#request;
  }

  /** Returns the same read with further options. */
  with<Options extends ReadOptions>(options: Options): KeyCall<Request & Options> {
    return new KeyCall({ ...options, ...this.#request }, this);
  }
}

export type { KeyCall };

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
  // This comes before the lookup, so that a denial does not reveal what exists.
  requireRead(rights, name, request.partitions);

  const targets = [0, ...request.partitions].map((partition) => ({ topic: name, partition }));
  await upstreams.lookFor(targets);
  for (const target of targets) {
    const location = upstreams.locate(target, request.topicId);
    if (location.kind === 'missing') throw location.error;
  }
  const topic = upstreams.image.topicByName(name) as TopicImage;
  if (configOf(topic, upstreams.image.cluster).isQueue)
    throw new DomainError('INVALID_CONFIG', `${name} is a queue: follow its jobs by their receipts or IDs`);
  const readsAll = request.partitions.length === 0 || request.includesOtherPartitions === true;
  const partitions = readsAll ? partitionsOf(topic) : request.partitions;
  requireRead(rights, name, partitions);

  const account = accountOf(gate, context, clientId);
  return new KeyCall({ ...request, partitions }, { topic, context, membership, deniedKeys, ...account });
}

export function accountOf(
  gate: ClientAccess['gate'],
  context: Pick<MessageContext, 'values'>,
  clientId: string,
): Account {
  const caller = callerOf(context);
  const client = quotaClientOf(context, clientId);
  return {
    owner: caller?.endUser?.subject ? ownerOf(caller) : undefined,
    isScoped: isScoped(rightsOf(context)),
    charge: (bytes) => gate.quotas.charge(client, 'consumeBytesPerSecond', bytes),
  };
}

export function quotaClientOf(context: Pick<MessageContext, 'values'>, clientId: string): QuotaClient {
  const caller = callerOf(context);
  return { user: caller ? userOf(caller) : 'ANONYMOUS', subject: caller?.endUser?.subject, clientId };
}

/** Returns a read of all partitions with the gateway's own rights. Whoever gets its records must have been authorized. */
export function ownKeyRead(
  topic: TopicImage,
  selection: KeySelection,
  signal: AbortSignal,
  account: Account,
): KeyCall<KeyRead> {
  const request = {
    clientId: '',
    topic: topic.name,
    topicId: topic.topicId,
    selection,
    partitions: partitionsOf(topic),
  };
  const context = ownContext(signal);
  return new KeyCall(request, { topic, context, membership: undefined, deniedKeys: [], ...account });
}

/** An empty list needs the whole topic. A stream ends when it loses anything that is required here. */
function requireRead(rights: Rights, topic: string, partitions: readonly number[]): void {
  // A stream remembers what it has required, and the whole topic takes less memory than its partitions.
  if (partitions.length === 0 || rights.allows('READ', 'topic', topic)) rights.require('READ', 'topic', topic);
  else for (const partition of partitions) rights.require('READ', 'topic', topic, partition);
}

function partitionsOf({ partitionCount }: TopicImage): number[] {
  return Array.from({ length: partitionCount }, (_, partition) => partition);
}

/** A request that would be left with nothing stays as it is, and is denied. */
function withoutKeys<Request extends KeyRead>(request: Request, denied: readonly string[]): Request {
  if (denied.length === 0) return request;
  const { prefixes } = request.selection;
  const keys = new Set(request.selection.keys);
  for (const key of denied) keys.delete(key);
  return keys.size + prefixes.length === 0 ? request : { ...request, selection: { keys, prefixes } };
}
