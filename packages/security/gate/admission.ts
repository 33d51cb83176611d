/** What the gate has established about a call, and how handlers get at it. */

import { type ContextValues, createContextKey, createContextValues } from '@connectrpc/connect';
import { MetadataImage } from '@fleetmq/metadata';
import type { TopicAccess } from '@fleetmq/metadata/wire';
import { type AuditSource, Authorizer, type Caller, encodeSubject, Rights, type Subject } from '@fleetmq/security';
import { DomainError } from '@fleetmq/shared';

export interface Admission {
  readonly rights: Rights;
  readonly source: AuditSource;
  /** Set on client listeners. A forwarded caller's credentials stay with its gateway, which watches their validity. */
  readonly caller?: Caller;
}

/** A raw or typed handler's context. One that has not come from a listener may have no values. */
export interface CallValues {
  readonly values: ContextValues | undefined;
}

export const admissionKey = createContextKey<Admission | undefined>(undefined, { description: 'admission' });

export const callerHeader = 'fleetmq-caller';
/** The version of the ACLs by which the forwarding node admitted the caller. */
export const aclVersionHeader = 'fleetmq-acl-version';

/** For calls in open mode, and for a node's own work. Neither is audited. */
export const unrestrictedAdmission: Admission = {
  rights: Rights.unrestricted,
  source: { principal: 'User:ANONYMOUS', host: '', rpc: '' },
};

const noMetadata = new MetadataImage();
/** Its empty scope allows nothing, also at a node that it is forwarded to. */
const noRights = new Rights({
  subject: { principal: 'User:ANONYMOUS', groups: [], host: '', scope: [] },
  authorizer: new Authorizer(() => noMetadata),
  deny: () => new DomainError('UNAUTHORIZED', 'the call has not passed the access checks of this node'),
});

/** The values of a context for work that a node does on its own behalf, whatever the ACLs say. */
export function ownCallValues(): ContextValues {
  return createContextValues().set(admissionKey, unrestrictedAdmission);
}

/** The rights of a call's caller. They are unrestricted in open mode. A call that was never admitted has none. */
export function rightsOf({ values }: CallValues): Rights {
  return values?.get(admissionKey)?.rights ?? noRights;
}

/** The authenticated caller on a client listener. Undefined in open mode and for calls that need no credentials. */
export function callerOf({ values }: CallValues): Caller | undefined {
  return values?.get(admissionKey)?.caller;
}

/** Who has made the call, as audit lines say it. */
export function auditSourceOf({ values }: CallValues): AuditSource | undefined {
  return values?.get(admissionKey)?.source;
}

/** The name by which quotas and `token` resources refer to a principal. */
export function userOf({ principal }: { readonly principal: string }): string {
  return principal.slice('User:'.length);
}

/** The caller's view of the topics, for MetadataService. */
export function topicAccessOf(context: CallValues): TopicAccess {
  const rights = rightsOf(context);
  return {
    isVisible: (topic) => rights.allows('DESCRIBE', 'topic', topic),
    denial: (topic) => rights.denial('DESCRIBE', 'topic', topic),
  };
}

const encodedSubjects = new WeakMap<Subject, string>();

/** The headers with which another node serves a call with these rights. */
export function callerHeaders({ restriction }: Rights): Record<string, string> {
  if (restriction === undefined) return {};
  const { subject, authorizer } = restriction;
  const encoded = encodedSubjects.get(subject) ?? encodeSubject(subject);
  encodedSubjects.set(subject, encoded);
  return { [callerHeader]: encoded, [aclVersionHeader]: String(authorizer.aclVersion) };
}
