/**
 * Decides the security mode of `fleetmq server`, and manages its certificates. Each of its three services needs a
 * certificate for its own role, so the server issues them from a CA in its data directory. In a cluster, every
 * server has the CA's key, so renewing depends on no other machine.
 */
import { existsSync, realpathSync } from 'node:fs';
import { basename, join } from 'node:path';
import {
  directoryFiles,
  localSecurityDirectory,
  loopbackHosts,
  prepareLocalCertificates,
  prepareLocalPassword,
} from '@fleetmq/certificates';
import { DomainError, isDomainError, type Logger } from '@fleetmq/shared';
import { valueAt } from '@fleetmq/shared/node';
import type { FleetSecurityFiles } from '@fleetmq/shared/runtime/fleet';
import type { Membership } from './cluster/membership.ts';
import type { ServerConfig } from './config.ts';

/** Certificates are valid for a year, and the services reload them without a restart. */
const renewalMs = 7 * 86_400_000;
/** Validity follows the wall clock, which timers do not: it can jump either way, and runs while the machine sleeps. */
const checkMs = 5_000;
/** Certificates are backdated by an hour, so a smaller step backward does no harm. */
const stepBackMs = 600_000;
const retryMs = 60_000;

/** Returns undefined in open mode. In secured mode, certificates are renewed until `opened` is disposed of. */
export async function securityOf(
  config: ServerConfig,
  logger: Logger,
  opened: AsyncDisposableStack,
  membership?: Membership,
): Promise<FleetSecurityFiles | undefined> {
  if (modeOf(config) === 'open') return undefined;
  const { data, security } = config;
  const advertised = ['client', 'kafka'].flatMap((name) => valueAt(config, ['kafka', 'advertise', name, 'host']) ?? []);
  const hosts = [
    ...security.tls.hosts,
    ...listenersOf(config).map(({ host }) => host),
    ...advertised.map(String),
  ].filter((host) => host !== '0.0.0.0' && host !== '::');
  if (membership?.hasPeers) requireAuthority(data.folder);
  warnOfNewCredentials(data.folder, logger);
  const id = membership?.serverId ?? 1;
  const nodes = { controllers: 1, brokers: 1, firstId: id, ...(membership && { host: membership.address }) };
  const issue = (folder: string) => prepareLocalCertificates(folder, nodes, hosts);
  const { caFile, filesOf } = await issue(data.folder).catch((error: unknown) => {
    if (!isDomainError(error) || error.code !== 'INVALID_REQUEST') throw error;
    throw new DomainError('INVALID_CONFIG', `security.tls.hosts: ${error.message}`, { cause: error });
  });
  // The links and the working directory that lead to the data may be removed before a renewal.
  const realFolder = realpathSync(data.folder);
  const realCaFile = join(localSecurityDirectory(realFolder), basename(caFile));
  const renew = async (): Promise<void> => {
    // Without this, a new CA would lock every client out of the running server.
    if (!existsSync(realCaFile))
      throw new DomainError('INVALID_CONFIG', `${realCaFile} is missing: put the CA's files back`);
    await issue(realFolder);
  };
  opened.adopt(keepRenewing(renew, logger), clearInterval);
  // A server that has joined does not know the administrator's password.
  const passwordFile = security.bootstrap['password-file'] ?? (id === 1 ? await prepareLocalPassword(data.folder) : '');
  const ownFilesOf: typeof filesOf = ({ role }) => filesOf(role === 'gateway' ? { role } : { role, id });
  return { caFile, filesOf: ownFilesOf, user: security.bootstrap.user, passwordFile };
}

/** A new CA would cut the server off from the others. */
function requireAuthority(folder: string): void {
  const directory = localSecurityDirectory(folder);
  if (Object.values(directoryFiles(directory, 'ca')).every((file) => existsSync(file))) return;
  const advice =
    'copy them from another server, or if the cluster was open, create them with fleetmq certs ca and copy them to every server';
  throw new DomainError('INVALID_CONFIG', `${directory} lacks the cluster's ca.crt and ca.key: ${advice}`);
}

/** A server that has lost its credentials looks like one that has only run in open mode, so this cannot refuse to start. */
function warnOfNewCredentials(folder: string, logger: Logger): void {
  const directory = localSecurityDirectory(folder);
  if (existsSync(directory) || !existsSync(join(folder, 'controller-1'))) return;
  const advice =
    'if it has run in secured mode before, put that directory back, or else give clients the new ca.crt and ' +
    "set security.bootstrap.reset, because the administrator's former password still applies";
  logger.warn({}, `creating a new CA in ${directory} for a server that has data: ${advice}`);
}

function keepRenewing(issue: () => Promise<unknown>, logger: Logger): NodeJS.Timeout {
  let triedAtMs = Date.now();
  let waitMs = renewalMs;
  return setInterval(() => {
    const ageMs = Date.now() - triedAtMs;
    if (ageMs > -stepBackMs && ageMs < waitMs) return;
    [triedAtMs, waitMs] = [Date.now(), renewalMs];
    issue().catch((error: unknown) => {
      waitMs = retryMs;
      logger.error({ error }, 'cannot renew the certificates');
    });
  }, checkMs);
}

/** The listeners through which clients reach the data. */
function listenersOf({ listen }: ServerConfig): { readonly name: string; readonly host: string }[] {
  const names = listen.kafka.port === undefined ? (['client'] as const) : (['client', 'kafka'] as const);
  const others = listen.client['other-hosts']?.map((host) => ({ name: 'client.other-hosts', host })) ?? [];
  return [...names.map((name) => ({ name: `${name}.host`, host: listen[name].host })), ...others];
}

/** Open mode is the default only where forgetting the setting cannot expose data to the network or turn logins off. */
export function modeOf(config: ServerConfig): 'open' | 'secured' {
  const { data, security } = config;
  if (security.mode !== undefined) return security.mode;
  const exposed = listenersOf(config).find(({ host }) => !loopbackHosts.includes(host));
  if (exposed === undefined && !existsSync(localSecurityDirectory(data.folder))) return 'open';
  const reason = exposed ? `listen.${exposed.name} is ${exposed.host}` : `${data.folder} has run in secured mode`;
  const confirmation = exposed ? '' : ', the first time with security.confirm-open,';
  const advice = `set it to secured, or to open${confirmation} to give every client full access`;
  throw new DomainError('INVALID_CONFIG', `security.mode is required because ${reason}: ${advice}`);
}
