/**
 * Recognizes the rules that take effect only at `kafkaAclsLevel`: those for a certificate's whole subject, and those for the
 * operations that came from Kafka. Earlier releases stored rules for subjects and for CREATE on the cluster, and ignored them.
 */
import {
  type AclOperation,
  type AclRule,
  type FeatureLevels,
  type Grant,
  kafkaAclsLevel,
  kafkaOperations,
  requireLevel,
} from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';
import { parseDistinguishedName } from './distinguished-name.ts';

export interface CertificateIdentity {
  /** `User:CN=` and the common name. */
  readonly principal: string;
  readonly distinguishedName: string;
}

/** The operation that includes each operation on settings. */
export const broaderOperations: Readonly<Partial<Record<AclOperation, AclOperation>>> = {
  DESCRIBE_CONFIGS: 'DESCRIBE',
  ALTER_CONFIGS: 'ALTER',
};

/** Returns the certificate whose subject a principal spells, unless it is only a common name as FleetMQ writes it. */
export function certificateNamedBy(principal: string): CertificateIdentity | undefined {
  if (!/^User:.*=/s.test(principal)) return undefined;
  const name = parseDistinguishedName(principal.slice('User:'.length));
  if (name?.commonNames.length !== 1) return undefined;
  const byCommonName = `User:CN=${name.commonNames[0]}`;
  return byCommonName === principal ? undefined : { principal: byCommonName, distinguishedName: name.canonical };
}

export function isClusterCreate({ operation, resourceType }: Pick<Grant, 'operation' | 'resourceType'>): boolean {
  return operation === 'CREATE' && resourceType === 'cluster';
}

/** Throws UNSUPPORTED_VERSION if some nodes may not know the grant's operation. */
export function requireOperationLevel(features: FeatureLevels, { operation }: Grant): void {
  if (kafkaOperations.has(operation)) requireLevel(features, { ...kafkaAclsLevel, what: `the operation ${operation}` });
}

/**
 * Refuses a new rule that would be stored and ignored. `isUser` says that a password user has the principal's name, which
 * may look like a subject. Throws INVALID_REQUEST or UNSUPPORTED_VERSION.
 */
export function requireEffective(features: FeatureLevels, rule: AclRule, isUser: boolean): void {
  const { principal } = rule;
  if (isClusterCreate(rule)) requireLevel(features, { ...kafkaAclsLevel, what: 'CREATE on the cluster' });
  if (isUser) return;
  if (certificateNamedBy(principal) !== undefined) {
    requireLevel(features, { ...kafkaAclsLevel, what: "a rule for a certificate's whole subject" });
  } else if (/^User:(?!oidc:)(.*[,+;/])? *CN *=/is.test(principal) && /[,+;] *[\w.]+ *=|^User:\//.test(principal)) {
    throw new DomainError(
      'INVALID_REQUEST',
      `invalid certificate subject ${JSON.stringify(principal)}: expected the form "User:CN=billing,O=Example\\, Inc." ` +
        'with exactly one CN, and an OID in place of any uncommon attribute name',
    );
  }
}
