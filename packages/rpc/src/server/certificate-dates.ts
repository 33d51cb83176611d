/** Decides whether the dates of the certificates in one file need attention, and describes them. */
import type { Finding, Subject } from '@fleetmq/shared';
import { parseCertificates } from '@fleetmq/shared/runtime/identity';

export interface Validity {
  readonly fromMs: number;
  readonly toMs: number;
  readonly commonName: string;
}

const expiryWarningMs = 14 * 86_400_000;

/** In the order of the file. */
export function validitiesOf(pem: string): Validity[] {
  return parseCertificates(pem).map((certificate) => ({
    fromMs: certificate.validFromDate.getTime(),
    toMs: certificate.validToDate.getTime(),
    commonName: String(certificate.toLegacyObject().subject?.CN ?? ''),
  }));
}

/** Reports the file's most urgent certificate. `name` is the file's label in the metric, such as `node` or `ca`. */
export function dateFindings(node: Subject, name: string, chain: readonly Validity[], nowMs: number): Finding[] {
  const report = (certificate: Validity, state: string, remedy?: string): Finding[] => {
    const message = `${describeCertificate(name, certificate, chain)} of ${node} ${state}`;
    return [{ code: 'CERTIFICATE_EXPIRING', key: name, message, remedy }];
  };
  const byExpiry = chain.toSorted((left, right) => left.toMs - right.toMs);
  const expired = byExpiry.find(({ toMs }) => toMs <= nowMs);
  if (expired !== undefined) {
    // Its connections stay open, but after a failover it could open no new ones.
    const impairs = name === 'node' ? 'node' : 'nothing';
    return report(expired, `expired at ${dateOf(expired.toMs)}`).map((finding) => ({ ...finding, impairs }));
  }
  const early = byExpiry.filter(({ fromMs }) => fromMs > nowMs);
  // A CA's successor is distributed before its time, which is harmless while another CA in the file is valid.
  if (early[0] !== undefined && (name !== 'ca' || early.length === chain.length)) {
    const remedy = "correct this machine's clock, or replace the file with a certificate that is valid now";
    return report(early[0], `is not valid yet: its validity starts at ${dateOf(early[0].fromMs)}`, remedy);
  }
  // A short-lived certificate is normally renewed with a third of its life left.
  const due = byExpiry.find(({ fromMs, toMs }) => toMs - nowMs < Math.min(expiryWarningMs, (toMs - fromMs) / 3));
  return due === undefined ? [] : report(due, `is valid only until ${dateOf(due.toMs)}`);
}

function describeCertificate(name: string, certificate: Validity, chain: readonly Validity[]): string {
  const commonName = JSON.stringify(certificate.commonName);
  if (name === 'ca') return chain.length === 1 ? 'the ca certificate' : `the ca certificate ${commonName}`;
  return certificate === chain[0]
    ? `the ${name} certificate`
    : `the intermediate CA ${commonName} of the ${name} certificate`;
}

function dateOf(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
