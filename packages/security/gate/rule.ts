/** The form of a rule, which says who may call one RPC and with which permissions. The rules are in rule-table.ts. */
import type { DescMethod, DescService, MessageShape } from '@bufbuild/protobuf';
import type { AclOperation, ResourceType } from '@fleetmq/metadata';
import type { Rights } from '@fleetmq/security';
import type { NodeIdentity } from '@fleetmq/shared/node';

export type Permission = readonly [AclOperation, ResourceType];

/**
 * A permission, and the names of the resources that a request needs it for. The cluster has no name. A topic is needed
 * as a whole, unless the request is limited to `partitions`.
 */
export type Need<Request> = readonly [
  ...Permission,
  names?: (request: Request, user: string) => string | readonly string[],
  partitions?: (request: Request) => number | readonly number[] | undefined,
];

export interface Rule<Request = unknown> {
  /** Which clients may call, directly or through a gateway. Absent: none. */
  readonly clients?: 'anyone' | 'authenticated';
  /** The gate checks these before the handler runs. A denial fails the whole call. */
  readonly needs?: readonly Need<Request>[];
  /** Runs after `needs`, and throws if a deny rule withholds something that needs no allow rule of its own. */
  readonly vetoes?: (request: Request, rights: Rights) => void;
  /** The handler checks these for each topic or partition in the request. A denial fails only that entry. */
  readonly each?: readonly Permission[];
  /** The handler leaves out resources that the request does not name, unless the caller has these. */
  readonly filters?: readonly Permission[];
  /**
   * What differs for a token with a subject or key grants. With `describe`, a key grant allows DESCRIBE on its topic. With `filter`,
   * the handler checks `needs` with the key grants, and records the subject. `refuse` is for a write that could forge its author or erase records, and is the default
   * for produce traffic. Otherwise, only the token's other grants count.
   */
  readonly endUsers?: 'describe' | 'filter' | 'refuse';
  /** The nodes that may call an internal listener on their own behalf. ACLs do not apply to them. */
  readonly nodes?: readonly NodeIdentity['role'][];
  /** The node ID that a request claims as its sender's, which must match the certificate. */
  readonly sender?: (request: Request) => number | undefined;
  /** Brokers may forward a caller as gateways do. Only for calls that they may also make on their own behalf. */
  readonly isForwardedByBrokers?: boolean;
  /** The byte quota that the call counts against. */
  readonly traffic?: 'produce' | 'consume';
  /** The node that makes the change writes the request to the audit log. */
  readonly isAudited?: boolean;
}

/** Pairs each method of a service with its rule. This does not compile if a method has none. */
export function rulesOf<Service extends DescService>(
  service: Service,
  rules: { readonly [Name in keyof Service['method']]: Rule<MessageShape<Service['method'][Name]['input']>> },
): [DescMethod, Rule][] {
  return service.methods.map((method) => [method, rules[method.localName] as Rule]);
}
