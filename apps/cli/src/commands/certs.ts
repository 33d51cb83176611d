/** `fleetmq certs`, which works on local files and never contacts a cluster. */
import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import * as path from 'node:path';
import {
  type CertificateRequest,
  createAuthority,
  directoryFiles,
  issueCertificate,
  loadAuthority,
  nodeNameOf,
  type PemFiles,
  saveAuthority,
  saveCertificate,
} from '@fleetmq/certificates';
import { DomainError } from '@fleetmq/shared';
import {
  commonNameOf,
  describeNode,
  hostsOf,
  type NodeIdentity,
  nodeIdentityOf,
  parseCertificates,
} from '@fleetmq/shared/runtime/identity';
import { CommandError, exitCode, UsageError } from '../failure.ts';
import { type Column, type OutputFormat, printOne, printRows } from '../output/print.ts';
import { countOf } from '../output/words.ts';
import type { Terminal } from '../terminal.ts';

interface CertsOptions {
  readonly dir: string;
  readonly output: OutputFormat;
}

interface IssueOptions extends CertsOptions {
  readonly validFor: number;
  readonly out?: string;
  readonly force?: boolean;
}

interface Summary {
  readonly identity: string;
  readonly hosts: readonly string[];
  readonly issuer: string;
  readonly expiresAt: Date;
  /** Present only while the certificate is not valid yet. */
  readonly validFrom?: Date;
}

export async function createCa(terminal: Terminal, options: IssueOptions & { readonly name: string }): Promise<void> {
  const authority = await createAuthority({ name: options.name, validForMs: options.validFor });
  await printCreated(terminal, options, await saveAuthority(options.dir, authority), authority.cert);
}

export async function issueNode(
  terminal: Terminal,
  role: NodeIdentity['role'],
  id: number | undefined,
  options: IssueOptions & { readonly host: readonly string[] },
): Promise<void> {
  const node = { role, ...(id !== undefined && { id }) };
  await issue(terminal, options, nodeNameOf(node), { node, hosts: options.host });
}

export async function issueClient(terminal: Terminal, name: string, options: IssueOptions): Promise<void> {
  await issue(terminal, options, `client-${name.replace(/[^\p{L}\p{N}.@_-]/gu, '_')}`, { client: name });
}

async function issue(terminal: Terminal, options: IssueOptions, name: string, request: CertificateRequest) {
  const files = directoryFiles(options.out ?? options.dir, name);
  const existing = Object.values(files).find((file) => existsSync(file));
  if (existing !== undefined && options.force !== true) {
    throw new UsageError(`${existing} already exists: add --force to replace it`);
  }
  const authority = await loadAuthority(options.dir);
  const certificate = await issueCertificate(authority, { ...request, validForMs: options.validFor });
  await saveCertificate(files, certificate);
  await printCreated(terminal, options, files, certificate.cert);
}

async function printCreated(terminal: Terminal, { output }: CertsOptions, files: PemFiles, pem: string): Promise<void> {
  const summary = summarize(new X509Certificate(pem));
  await printOne(terminal, output, { ...files, ...summary }, () => [
    `created ${files.certFile} and ${files.keyFile} for ${summary.identity}, valid until ${dateOf(summary)}`,
  ]);
}

const columns: Column<Summary & { readonly certFile: string }>[] = [
  { title: 'FILE', value: ({ certFile }) => certFile },
  { title: 'IDENTITY', value: ({ identity }) => identity },
  { title: 'HOSTS', value: ({ hosts }) => hosts.join(',') },
  { title: 'ISSUER', value: ({ issuer }) => issuer },
  { title: 'EXPIRES', value: dateOf },
  { title: 'LEFT', value: timeLeft, align: 'right' },
];

export async function showCertificates(
  terminal: Terminal,
  files: readonly string[],
  options: CertsOptions & { readonly expiresWithin?: number },
): Promise<void> {
  const rows = [];
  for (const certFile of files.length > 0 ? files : await certificateFilesIn(options.dir)) {
    rows.push(...(await readCertificates(certFile)).map((each) => ({ certFile, ...summarize(each) })));
  }
  await printRows(terminal, options.output, rows, columns);
  const { expiresWithin } = options;
  if (expiresWithin === undefined) return;
  const due = rows.filter(({ expiresAt }) => expiresAt.getTime() <= Date.now() + expiresWithin);
  if (due.length === 0) return;
  const message = `${countOf(due.length, 'certificate')} must be renewed: ${due.map((row) => row.certFile).join(', ')}`;
  throw new CommandError({ code: 'EXPIRING', message, exitCode: exitCode.failed });
}

async function certificateFilesIn(directory: string): Promise<string[]> {
  const names = existsSync(directory) ? await readdir(directory) : [];
  const files = names.filter((name) => name.endsWith('.crt')).sort();
  if (files.length === 0) throw new UsageError(`${directory} has no .crt files: name the files, or use --dir`);
  return files.map((name) => path.join(directory, name));
}

async function readCertificates(file: string): Promise<X509Certificate[]> {
  try {
    const certificates = parseCertificates(await readFile(file, 'utf8'));
    if (certificates.length === 0) throw new Error('no PEM certificate found');
    return certificates;
  } catch (error) {
    throw new DomainError('INVALID_REQUEST', `cannot read ${file}: ${(error as Error).message}`, { cause: error });
  }
}

function summarize(certificate: X509Certificate): Summary {
  const node = nodeIdentityOf(certificate);
  const name = commonNameOf(certificate);
  const client = name === undefined ? 'no single common name' : `User:CN=${name}`;
  return {
    identity: certificate.ca ? `CA "${name ?? ''}"` : node === undefined ? client : describeNode(node),
    hosts: hostsOf(certificate),
    issuer: String(certificate.toLegacyObject().issuer?.CN ?? ''),
    expiresAt: certificate.validToDate,
    ...(certificate.validFromDate.getTime() > Date.now() && { validFrom: certificate.validFromDate }),
  };
}

function dateOf({ expiresAt }: Summary): string {
  return expiresAt.toISOString().replace('.000', '');
}

function timeLeft({ expiresAt, validFrom }: Summary): string {
  const ms = expiresAt.getTime() - Date.now();
  if (ms <= 0) return 'expired';
  if (validFrom !== undefined) return 'not valid yet';
  return ms < 86_400_000 ? countOf(Math.floor(ms / 3_600_000), 'hour') : countOf(Math.floor(ms / 86_400_000), 'day');
}
