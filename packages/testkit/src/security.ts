/** The certificates and the administrator of a secured test cluster. */
import { type Certificate, issueCertificate, type LocalSecurity, loopbackHosts } from '@fleetmq/certificates';
import { type Client, connect, type NodeConnectOptions } from '@fleetmq/client/node';
import type { NodeIdentity } from '@fleetmq/shared/node';
import { checkKeys } from './options.ts';

/** A certificate for a client, by common name, or for a node. A node's `hosts` default to the loopback names. */
export type TestCertificateRequest = (
  | { readonly client: string }
  | { readonly node: NodeIdentity; readonly hosts?: readonly string[] }
) & {
  /** The lifetime in milliseconds. With a negative value, the certificate has already expired. Default: one year. */
  readonly validForMs?: number;
};

/** What a test needs to connect to a secured cluster. */
export interface FleetSecurity {
  /** The cluster's CA as PEM text, for `connect({ tls: { ca } })`. */
  readonly ca: string;
  /** The file that holds `ca`. The nodes' certificates are in the same directory. */
  readonly caFile: string;
  /** The first administrator, whose ACLs allow everything. */
  readonly user: string;
  readonly password: string;
  readonly passwordFile: string;
  /**
   * Issues a certificate from the cluster's CA, and resolves with it and its key as PEM text.
   *
   * @example
   * const alice = await fleet.security.issue({ client: 'alice' }); // the principal User:CN=alice
   * await using client = await connect({ url: fleet.url, tls: { ca: fleet.security.ca, ...alice } });
   */
  issue(request: TestCertificateRequest): Promise<Certificate>;
}

export interface Secured {
  readonly security: FleetSecurity;
}

export function fleetSecurityOf({ authority, ca, caFile, user, password, passwordFile }: LocalSecurity): FleetSecurity {
  const issue: FleetSecurity['issue'] = async (request) => {
    checkKeys<Record<string, unknown>>('issue()', request, ['client', 'node', 'hosts', 'validForMs']);
    return await issueCertificate(authority, 'node' in request ? { hosts: loopbackHosts, ...request } : request);
  };
  return { ca, caFile, user, password, passwordFile, issue };
}

/** Connects a cluster's own client, as the administrator if the cluster is secured. */
export function connectAdministrator(
  options: NodeConnectOptions,
  security: FleetSecurity | undefined,
  mode: 'open' | 'secured' = 'secured',
): Promise<Client> {
  if (security === undefined) return connect(options);
  const { ca, user: username, password } = security;
  return connect({ ...options, tls: { ca }, auth: mode === 'secured' ? { username, password } : undefined });
}
