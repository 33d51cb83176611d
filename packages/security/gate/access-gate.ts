/**
 * Makes a node's access decisions: who is calling, and whether the rule of the method lets them. `protect.ts` applies
 * them to a listener's routes. Identities come from the connection and from the `Credentials` port, and time from the
 * clock and timer ports, so the gate also runs without TLS on virtual time.
 *
 * Client listeners never read the forwarding headers, and internal listeners never accept a token.
 */

import { type MetadataEvent, MetadataImage, type SecurityView, securityKey } from '@fleetmq/metadata';
import type { GateCall, PeerConnection } from '@fleetmq/rpc';
import {
  type Access,
  AuditLog,
  type AuditSource,
  Authorizer,
  type Caller,
  decodeSubject,
  denialDetails,
  peerHost,
  Quotas,
  Rights,
  type SecurityMetadata,
  type Subject,
  scopeHint,
  unknownGroups,
} from '@fleetmq/security';
import type { KeySelection } from '@fleetmq/shared';
import { type Clock, DomainError, isDomainError, type Logger, type Timers, withoutStack } from '@fleetmq/shared';
import type { MetricsRegistry } from '@fleetmq/shared/node';
import { LRUCache } from 'lru-cache';
import { type Admission, aclVersionHeader, admissionKey, callerHeader, userOf } from './admission.ts';
import type { Rule } from './rule.ts';
import { ruleOf } from './rule-table.ts';

export interface AccessGateOptions {
  readonly mode: 'open' | 'secured';
  readonly metadata: () => SecurityMetadata;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** Whether clients may use tokens with a subject or key grants, which only a gateway can apply. Default false. */
  readonly servesEndUsers?: boolean | undefined;
  /** Whether the node itself makes the changes that its client listener receives, as a broker does. Default false. */
  readonly auditsClientChanges?: boolean | undefined;
}

/** Authenticates the callers on a client listener. */
export interface Credentials {
  /** Throws UNAUTHENTICATED. */
  authenticate(call: Pick<GateCall, 'header' | 'connection'>): Caller | Promise<Caller>;
  /** False once the caller's credentials have expired or been revoked. */
  isValid(caller: Caller): boolean;
}

const forwardedSubjectsMax = 2_000;
/** Longer than any valid name. */
const shownNameLengthMax = 260;
/** A request that names more needs its topics as a whole, which limits the work of checking it. */
const checkedPartitionsMax = 1_000;

export class AccessGate implements Disposable {
  readonly options: AccessGateOptions;
  readonly authorizer: Authorizer;
  readonly quotas: Quotas;
  readonly audit: AuditLog;
  readonly counts = { authenticationFailures: 0, denials: 0, throttledMs: 0 };
  readonly #forwardedSubjects = new LRUCache<string, Subject>({ max: forwardedSubjectsMax });
  readonly #listeners = new Set<() => void>();
  /** By the key of the revocation that they wait for, so that one revocation does not visit every stream. */
  readonly #subjectListeners = new Map<string, Set<() => void>>();
  #revision = 0;

  constructor(options: AccessGateOptions) {
    this.options = options;
    this.authorizer = new Authorizer(options.metadata);
    this.quotas = new Quotas(() => quotaSourceOf(options.metadata()), options.clock);
    this.audit = new AuditLog(options.logger, options.timers);
  }

  /** Admits a call on a client listener by its headers. Throws UNAUTHENTICATED or UNAUTHORIZED. */
  admitClient(call: GateCall, credentials: Credentials): void | Promise<void> {
    const rule = ruleOf(call.method);
    if (rule.clients === 'anyone') return;
    if (this.options.metadata().version === 0) throw notCurrent('this node has just started and has no metadata yet');
    const admit = (caller: Caller): void => {
      const source = sourceOf(call, caller);
      if (rule.clients === undefined) throw this.#refuse(source, `may not call ${source.rpc} on this listener`);
      if (caller.endUser !== undefined) this.#checkEndUser(rule, source);
      const subject = rule.endUsers === 'describe' ? withKeyedTopics(caller) : caller;
      this.#admit(call, rule, { caller, source, rights: this.rightsFor(subject, source) });
    };
    const fail = (error: unknown): never => {
      if (isDomainError(error) && error.code === 'UNAUTHENTICATED') this.counts.authenticationFailures++;
      throw error;
    };
    let caller: Caller | Promise<Caller>;
    try {
      caller = credentials.authenticate(call);
    } catch (error) {
      return fail(error);
    }
    return caller instanceof Promise ? caller.then(admit, fail) : admit(caller);
  }

  /** Admits a call on an internal listener: from a node itself, or from a client behind a gateway. Throws UNAUTHORIZED. */
  admitNode(call: GateCall): void {
    const rule = ruleOf(call.method);
    if (rule.clients === 'anyone') return;
    const forwarded = this.mayForward(call.connection, rule) ? call.header(callerHeader) : undefined;
    if (forwarded !== undefined) {
      const subject = this.#forwardedSubject(forwarded);
      const source = { ...sourceOf(call, subject), via: call.connection.address };
      const aclVersion = Number(call.header(aclVersionHeader) ?? 0);
      this.#admit(call, rule, { source, rights: this.rightsFor(subject, source, aclVersion) });
      return;
    }
    const source = {
      principal: peerName(call.connection),
      host: peerHost(call.connection.address),
      rpc: call.method.name,
    };
    if (!this.mayCall(call.connection, rule)) throw this.#refuse(source, `may not call ${source.rpc} on this listener`);
    this.#admit(call, rule, { source, rights: Rights.unrestricted });
  }

  mayCall({ node }: PeerConnection, rule: Rule): boolean {
    return node !== undefined && rule.nodes?.includes(node.role) === true;
  }

  mayForward({ node }: PeerConnection, rule: Rule): boolean {
    if (rule.clients === undefined) return false;
    return node?.role === 'gateway' || (node?.role === 'broker' && rule.isForwardedByBrokers === true);
  }

  /** Checks the resources and the sender that a decoded request names. Throws UNAUTHORIZED. */
  checkRequest({ method, connection }: GateCall, { rights, source }: Admission, request: unknown): void {
    const rule = ruleOf(method);
    if (rule.endUsers === 'filter' && rights.restriction?.subject.endUser !== undefined) return;
    for (const [operation, resourceType, namesOf, partitionsOf] of rule.needs ?? []) {
      const names = [namesOf?.(request, userOf(source)) ?? []].flat();
      const partitions = partitionsOf === undefined ? [] : [partitionsOf(request) ?? []].flat();
      const isWhole = partitions.length === 0 || names.length * partitions.length > checkedPartitionsMax;
      for (const name of names) {
        if (isWhole) rights.require(operation, resourceType, name);
        else for (const partition of partitions) rights.require(operation, resourceType, name, partition);
      }
    }
    rule.vetoes?.(request, rights);
    const claimedId = rule.sender?.(request);
    const certifiedId = connection.node?.id;
    if (claimedId !== undefined && certifiedId !== undefined && claimedId !== certifiedId) {
      throw this.#refuse(source, `may not call ${method.name} as node ${claimedId}`);
    }
  }

  /** `aclVersion` is that of the node that forwarded the subject. */
  rightsFor(caller: Subject, source: AuditSource, aclVersion = 0): Rights {
    const { authorizer } = this;
    const deny = (denied: Access, subject: Subject = caller, lacking?: KeySelection): DomainError => {
      // The ACLs that have not arrived here yet may allow it, so the gateway should retry.
      if (this.options.metadata().version < aclVersion)
        return notCurrent('this node does not have the latest ACLs yet');
      const access = authorizer.reportedAccess(subject, denied);
      const { operation, resourceType } = access;
      const resourceName = access.resourceName.slice(0, shownNameLengthMax);
      const resource = resourceType === 'cluster' ? 'the cluster' : `${resourceType} ${JSON.stringify(resourceName)}`;
      const ruleHint = authorizer.isDeniedByRule(subject, access) ? ': a deny rule applies' : '';
      const hint = authorizer.isInScope(subject, access) ? ruleHint + groupsHint(subject) : scopeHint(subject, access);
      const extent = authorizer.dependsOnPartition(subject, access) ? extentOf(access) : '';
      const text = `may not ${operation} ${resource}${extent}${hint}${denialDetails(subject, lacking)}`;
      return this.#refuse(source, text, { ...access, resourceName });
    };
    return new Rights({ subject: caller, authorizer, deny });
  }

  /** Calls `listener` whenever rights may have changed: after any change of an ACL, a user or a session. Returns its removal. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Calls `listener` when the subject with this `revocationKeyOf` is revoked. Returns its removal. */
  onRevocation(key: string, listener: () => void): () => void {
    const listeners = this.#subjectListeners.getOrInsertComputed(key, () => new Set()).add(listener);
    return () => {
      if (listeners.delete(listener) && listeners.size === 0) this.#subjectListeners.delete(key);
    };
  }

  /** The node calls this after each change of its metadata. */
  metadataChanged(events: readonly MetadataEvent[] = []): void {
    for (const event of events) {
      if (event.kind !== 'security-changed' || event.entry.kind !== 'subject-revocation') continue;
      for (const listener of this.#subjectListeners.get(securityKey(event.entry)) ?? []) listener();
    }
    const { revision } = this.options.metadata().security;
    if (revision === this.#revision) return;
    this.#revision = revision;
    for (const listener of this.#listeners) listener();
  }

  addMetrics(registry: MetricsRegistry): void {
    const add = (name: string, help: string, read: () => number): void =>
      registry.observedCounter({ name, help }, read);
    const { counts } = this;
    add(
      'fleetmq_authentication_failures',
      'Failed logins and calls without valid credentials.',
      () => counts.authenticationFailures,
    );
    add('fleetmq_authorization_denials', 'Accesses denied to clients and nodes.', () => counts.denials);
    add('fleetmq_throttled_seconds', 'Total delay imposed by quotas.', () => counts.throttledMs / 1_000);
  }

  [Symbol.dispose](): void {
    this.audit[Symbol.dispose]();
  }

  #checkEndUser({ endUsers, traffic }: Rule, source: AuditSource): void {
    if (!this.options.servesEndUsers)
      throw this.#refuse(source, "may not use an end user's token at a broker: connect to a gateway");
    if (endUsers === 'refuse' || (traffic === 'produce' && endUsers !== 'filter')) {
      const advice =
        source.rpc === 'EraseRecords'
          ? 'let the backend erase records'
          : 'write with Publish, as @fleetmq/client does outside transactions';
      throw this.#refuse(source, `may not call ${source.rpc} with an end user's token: ${advice}`);
    }
  }

  #admit(call: GateCall, rule: Rule, admission: Admission): void {
    for (const [operation, resourceType, names] of rule.needs ?? []) {
      if (names === undefined) admission.rights.require(operation, resourceType, '*');
    }
    call.values.set(admissionKey, admission);
  }

  #refuse(source: AuditSource, what: string, access?: Access): DomainError {
    const reason = `${source.principal} ${what}`;
    this.counts.denials++;
    this.audit.refusal({ ...source, ...access, reason }, 'access denied');
    return withoutStack(() => new DomainError('UNAUTHORIZED', reason));
  }

  #forwardedSubject(text: string): Subject {
    const known = this.#forwardedSubjects.get(text);
    if (known !== undefined) return known;
    const subject = decodeSubject(text);
    this.#forwardedSubjects.set(text, subject);
    return subject;
  }
}

const noQuotas = new MetadataImage().security;

/** The calls that need no metadata, such as those that show why it has not arrived, are served without quotas until it has. */
function quotaSourceOf(metadata: SecurityMetadata): SecurityView {
  return metadata.version === 0 ? noQuotas : metadata.security;
}

/** Adds DESCRIBE on the topics of the caller's key grants to its scope. */
function withKeyedTopics(caller: Subject): Subject {
  const { scope = [], endUser } = caller;
  if (endUser === undefined) return caller;
  const topics = [...endUser.keyGrants, ...(endUser.memberGrants ?? [])].map(({ grant }) => ({
    ...grant,
    operation: 'DESCRIBE' as const,
  }));
  return { ...caller, scope: [...scope, ...topics] };
}

function extentOf({ partition }: Access): string {
  if (partition !== undefined) return ` partition ${partition}`;
  return ' as a whole (groups, queues and calls that name no partition need the whole topic)';
}

function groupsHint({ groups }: Subject): string {
  if (!groups.includes(unknownGroups)) return '';
  return "; the OIDC provider left the groups out of the token (overage), so all groups' deny rules apply and no group's allow rules";
}

function sourceOf({ method }: GateCall, { principal, host, endUser }: Subject): AuditSource {
  const source = { principal, host, rpc: method.name };
  return endUser?.subject ? { ...source, subject: endUser.subject } : source;
}

/** Such as `Node:broker/2`. No ACL can name a node. */
function peerName({ node, commonName }: PeerConnection): string {
  if (node === undefined) return commonName === undefined ? 'User:ANONYMOUS' : `User:CN=${commonName}`;
  return node.id === undefined ? `Node:${node.role}` : `Node:${node.role}/${node.id}`;
}

function notCurrent(reason: string): DomainError {
  return new DomainError('NOT_AVAILABLE', `${reason}: try again`, { retryAfterMs: 20 });
}
