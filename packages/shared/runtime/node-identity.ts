/**
 * Reads identities from certificates.
 *
 * A node's identity is the URI `spiffe://NAME/ROLE[/ID]` among its certificate's subject alternative names (SANs). The CA
 * identifies the cluster, so NAME is only a label. Source: https://github.com/spiffe/spiffe/blob/main/standards/X509-SVID.md
 */
import { X509Certificate } from 'node:crypto';

export interface NodeIdentity {
  readonly role: 'controller' | 'broker' | 'gateway';
  /** Absent if the certificate is valid for every node of its role. */
  readonly id?: number;
}

const nodeUri = /^URI:spiffe:\/\/[^/]+\/(controller|broker|gateway)(?:\/([1-9]\d{0,9}))?$/;

/** Undefined unless the certificate has exactly one SPIFFE URI, and that names a node. */
export function nodeIdentityOf(certificate: Pick<X509Certificate, 'subjectAltName'>): NodeIdentity | undefined {
  // Node escapes any comma inside a name, so one name cannot pass for two.
  const uris = (certificate.subjectAltName ?? '').split(', ').filter((name) => /^URI:"?spiffe:/i.test(name));
  const [, role, id] = (uris.length === 1 && nodeUri.exec(uris[0] as string)) || [];
  if (role === undefined) return undefined;
  return { role: role as NodeIdentity['role'], ...(id !== undefined && { id: Number(id) }) };
}

export function nodeUriOf({ role, id }: NodeIdentity): string {
  return `spiffe://fleetmq/${role}${id === undefined ? '' : `/${id}`}`;
}

/** `broker 1`, or `any broker` without an ID. */
export function describeNode({ role, id }: NodeIdentity): string {
  return id === undefined ? `any ${role}` : `${role} ${id}`;
}

/** The certificates in a PEM text, in order. Throws if one is malformed. */
export function parseCertificates(pem: string): X509Certificate[] {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]*(-----END CERTIFICATE-----)?/g) ?? [];
  return blocks.map((block) => new X509Certificate(block));
}

/** OpenSSL's trust settings (X509_CERT_AUX) in DER: trusted for server and for client authentication. */
const trustedForTls = Buffer.from('3016301406082b0601050507030106082b06010505070302', 'hex');

/**
 * Marks the intermediate CAs in a PEM text as trust anchors. Otherwise OpenSSL accepts a chain only if it ends at a
 * self-signed root, and trusting that root would admit every other CA below it. Node's `allowPartialTrustChain` has a
 * similar effect, but `tls.Server` ignores it, and the oldest Node that the client supports lacks it.
 */
export function asTrustAnchors(pem: string): string {
  return pem.replace(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g, (block) => {
    try {
      const { ca, subject, issuer, raw } = new X509Certificate(block);
      if (!ca || subject === issuer) return block;
      const lines = Buffer.concat([raw, trustedForTls])
        .toString('base64')
        .replace(/.{1,64}/g, '$&\n');
      return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----`;
    } catch {
      return block; // The handshake reports that the CA is unusable.
    }
  });
}

/** The DNS names and IP addresses among a certificate's SANs. */
export function hostsOf({ subjectAltName = '' }: Pick<X509Certificate, 'subjectAltName'>): string[] {
  return subjectAltName.split(', ').flatMap((name) => /^(?:DNS|IP Address):(.*)$/.exec(name)?.[1] ?? []);
}

/** Undefined unless the subject has exactly one common name. */
export function commonNameOf(certificate: X509Certificate): string | undefined {
  const name: unknown = certificate.toLegacyObject().subject?.CN;
  return typeof name === 'string' ? name : undefined;
}
