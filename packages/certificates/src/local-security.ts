/**
 * Prepares what a secured cluster on this machine needs: a CA, a certificate for each node and the first administrator's
 * password. The CA and the password are kept across restarts, because clients remember them. Node certificates are issued
 * on every start, so that they never expire and always cover the current nodes.
 */
import { randomBytes, X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import * as path from 'node:path';
import { DomainError } from '@fleetmq/shared';
import type { FleetSecurityFiles } from '@fleetmq/shared/runtime/fleet';
import type { NodeIdentity } from '@fleetmq/shared/runtime/identity';
import { directoryFiles, loadAuthority, replaceFile, saveAuthority, saveCertificate } from './directory.ts';
import { type Authority, createAuthority, issueCertificate, nodeNameOf } from './issue.ts';

export interface LocalCluster {
  readonly controllers: number;
  readonly brokers: number;
  /** The ID of the first controller and the first broker. Default: 1. */
  readonly firstId?: number;
  /** The address at which other machines reach these nodes. */
  readonly host?: string;
}

export interface LocalSecurity extends FleetSecurityFiles {
  readonly authority: Authority;
  /** The PEM text of `caFile`. */
  readonly ca: string;
  readonly password: string;
}

export const loopbackHosts: readonly string[] = ['localhost', '127.0.0.1', '::1'];

export type LocalCertificates = Pick<LocalSecurity, 'authority' | 'ca' | 'caFile' | 'filesOf'>;

/** Where a cluster keeps these files. */
export function localSecurityDirectory(dataFolder: string): string {
  return path.resolve(dataFolder, 'security');
}

export async function prepareLocalSecurity(dataFolder: string, cluster: LocalCluster): Promise<LocalSecurity> {
  const certificates = await prepareLocalCertificates(dataFolder, cluster);
  const passwordFile = await prepareLocalPassword(dataFolder);
  const password = (await readFile(passwordFile, 'utf8')).replace(/\r?\n$/, '');
  return { ...certificates, user: 'admin', password, passwordFile };
}

/** Every certificate covers the loopback addresses, and the gateway's also covers `gatewayHosts`. */
export async function prepareLocalCertificates(
  dataFolder: string,
  cluster: LocalCluster,
  gatewayHosts: readonly string[] = [],
): Promise<LocalCertificates> {
  const directory = localSecurityDirectory(dataFolder);
  const caFile = directoryFiles(directory, 'ca').certFile;
  // The CA must stay valid if the clock is ahead now and is corrected later.
  const options = { name: 'FleetMQ local CA', validFrom: new Date(0) };
  if (!existsSync(caFile)) await saveAuthority(directory, await createAuthority(options));
  const authority = await loadAuthority(directory);
  requireValidNow(authority, directory);

  const filesOf = (node: NodeIdentity) => directoryFiles(directory, nodeNameOf(node));
  const numbered = (role: NodeIdentity['role'], length: number) =>
    Array.from({ length }, (_, index): NodeIdentity => ({ role, id: (cluster.firstId ?? 1) + index }));
  const nodes = [...numbered('controller', cluster.controllers), ...numbered('broker', cluster.brokers)];
  await Promise.all(
    [...nodes, { role: 'gateway' } as const].map(async (node) => {
      const hosts = [...loopbackHosts, ...(node.role === 'gateway' ? gatewayHosts : [])];
      if (cluster.host !== undefined) hosts.push(cluster.host);
      await saveCertificate(filesOf(node), await issueCertificate(authority, { node, hosts }));
    }),
  );
  return { authority, ca: await readFile(caFile, 'utf8'), caFile, filesOf };
}

function requireValidNow({ cert }: Authority, directory: string): void {
  const { validFromDate: from, validToDate: to } = new X509Certificate(cert);
  const now = new Date(Date.now());
  if (from <= now && now < to) return;
  throw new DomainError(
    'INVALID_CONFIG',
    `the CA in ${directory} is valid from ${from.toISOString()} to ${to.toISOString()}, but the clock says ${now.toISOString()}: ` +
      'correct the clock, or if it is right, delete ca.crt and ca.key there, start again, and give clients the new ca.crt',
    { retriable: true },
  );
}

/** Returns the path of the first administrator's password. */
export async function prepareLocalPassword(dataFolder: string): Promise<string> {
  const passwordFile = path.join(localSecurityDirectory(dataFolder), 'admin.password');
  if (!existsSync(passwordFile)) await replaceFile(passwordFile, `${randomBytes(18).toString('hex')}\n`, 0o600);
  return passwordFile;
}
