/** Recognizes the rules that Kafka's ACLs brought: those for a certificate's whole subject, and those for its other operations. */
import type { AclOperation, AclRule, Grant } from '@fleetmq/metadata';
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

/**
 * Refuses a new rule that would be stored and ignored. `isUser` says that a password user has the principal's name, which
 * may look like a subject. Throws INVALID_REQUEST.
 */
export function requireEffective({ principal }: AclRule, isUser: boolean): void {
  if (isUser || certificateNamedBy(principal) !== undefined) return;
  if (/^User:(?!oidc:)(.*[,+;/])? *CN *=/is.test(principal) && /[,+;] *[\w.]+ *=|^User:\//.test(principal)) {
    throw new DomainError(
      'INVALID_REQUEST',
      `invalid certificate subject ${JSON.stringify(principal)}: expected the form "User:CN=billing,O=Example\\, Inc." ` +
        'with exactly one CN, and an OID in place of any uncommon attribute name',
    );
  }
}
