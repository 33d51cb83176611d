/**
 * `fleetmq cluster preflight`: refuses settings with which a service cannot start, and node counts that would stop a node that
 * the cluster still needs. A cluster that does not respond is no reason to refuse, because the change may be its repair.
 */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type ControllerAddress, parseControllers } from '@fleetmq/metadata/link';
import type { ClientTls } from '@fleetmq/rpc';
import { isDomainError } from '@fleetmq/shared';
import { Cancelled, CommandError, exitCode } from '../failure.ts';
import { say } from '../output/notices.ts';
import { readClusterState } from '../preflight/cluster-state.ts';
import { type Objection, objectionsTo, type Scaling } from '../preflight/scaling.ts';
import { objectionsToSettings } from '../preflight/settings.ts';
import type { Terminal } from '../terminal.ts';

interface PreflightOptions extends Scaling {
  readonly settings: string;
  readonly controllerAddress: string;
  readonly certs?: string;
  readonly timeout: number;
}

export async function preflight(terminal: Terminal, options: PreflightOptions): Promise<void> {
  const objections = [
    ...(await objectionsToSettings(terminal, options.settings)),
    ...(await objectionsToScaling(terminal, options)),
  ];
  if (terminal.interrupted.aborted) throw new Cancelled('interrupted before the checks had finished');
  if (objections.length === 0) return await say(terminal, {}, 'found nothing that prevents the change');
  throw new CommandError({
    exitCode: exitCode.failed,
    code: 'UNHEALTHY',
    message: 'the change is not safe yet',
    details: objections.flatMap(linesOf),
  });
}

async function objectionsToScaling(terminal: Terminal, options: PreflightOptions): Promise<Objection[]> {
  const controllers = addressesOf(options);
  const tls = await loadCertificate(options.certs);
  try {
    const cluster = await readClusterState({
      controllers,
      tls,
      timeoutMs: options.timeout,
      signal: terminal.interrupted,
    });
    return objectionsTo(options, cluster);
  } catch (error) {
    if (!isDomainError(error)) throw error;
    await say(
      terminal,
      {},
      `warning: the node counts were not checked, because no controller leads or responds: ${error.message}`,
    );
    return [];
  }
}

function addressesOf({
  controllerAddress,
  controllers,
  currentControllers = 0,
}: PreflightOptions): readonly ControllerAddress[] {
  const length = Math.max(controllers, currentControllers);
  const addresses = Array.from({ length }, (_, index) => controllerAddress.replaceAll('{id}', String(index + 1)));
  return parseControllers([...new Set(addresses)].join(','));
}

/** There is no certificate yet if this is the change that secures the cluster. */
async function loadCertificate(directory: string | undefined): Promise<ClientTls | undefined> {
  if (directory === undefined || !existsSync(join(directory, 'tls.crt'))) return undefined;
  const read = (name: string): Promise<string> => readFile(join(directory, name), 'utf8');
  return { ca: await read('ca.crt'), cert: await read('tls.crt'), key: await read('tls.key') };
}

function linesOf({ reasons, commands }: Objection): string[] {
  if (commands.length === 0) return ['', ...reasons];
  return ['', ...reasons, 'Run this first, as an administrator:', ...commands.map((command) => `  ${command}`)];
}
