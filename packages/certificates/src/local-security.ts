/**
 * Prepares what a secured cluster on this machine needs: a CA, a certificate for each node and the first administrator's
 * password. The CA and the password are kept across restarts, because clients remember them. Node certificates are issued
 * on every start, so that they never expire and always cover the current nodes.
 */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import * as path from 'node:path';
import type { FleetSecurityFiles } from '@fleetmq/shared/runtime/fleet';
import type { NodeIdentity } from '@fleetmq/shared/runtime/identity';
import { directoryFiles, loadAuthority, replaceFile, saveAuthority, saveCertificate } from './directory.ts';
import { type Authority, createAuthority, issueCertificate, nodeNameOf } from './issue.ts';

export interface LocalCluster {
  readonly controllers: number;
  readonly brokers: number;
}

export interface LocalSecurity extends FleetSecurityFiles {
  readonly authority: Authority;
  /** The PEM text of `caFile`. */
  readonly ca: string;
  readonly password: string;
}

export const loopbackHosts: readonly string[] = ['localhost', '127.0.0.1', '::1'];

/** The files go into `security` in the cluster's data directory. */
export async function prepareLocalSecurity(dataFolder: string, cluster: LocalCluster): Promise<LocalSecurity> {
  const directory = path.resolve(dataFolder, 'security');
  const caFile = directoryFiles(directory, 'ca').certFile;
  if (!existsSync(caFile)) await saveAuthority(directory, await createAuthority({ name: 'FleetMQ development CA' }));
  const authority = await loadAuthority(directory);

  const passwordFile = path.join(directory, 'admin.password');
  if (!existsSync(passwordFile)) await replaceFile(passwordFile, `${randomBytes(18).toString('hex')}\n`, 0o600);
  const password = (await readFile(passwordFile, 'utf8')).replace(/\r?\n$/, '');

  const filesOf = (node: NodeIdentity) => directoryFiles(directory, nodeNameOf(node));
  const numbered = (role: NodeIdentity['role'], length: number) =>
    Array.from({ length }, (_, index): NodeIdentity => ({ role, id: index + 1 }));
  const nodes = [...numbered('controller', cluster.controllers), ...numbered('broker', cluster.brokers)];
  await Promise.all(
    [...nodes, { role: 'gateway' } as const].map(async (node) =>
      saveCertificate(filesOf(node), await issueCertificate(authority, { node, hosts: loopbackHosts })),
    ),
  );
  return { authority, ca: await readFile(caFile, 'utf8'), caFile, user: 'admin', password, passwordFile, filesOf };
}
