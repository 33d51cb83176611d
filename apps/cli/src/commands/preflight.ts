/**
 * `fleetmq cluster preflight`: refuses settings with which a service cannot start, and node counts that would stop a node that
 * the cluster still needs. If the cluster does not respond, the change may be its repair, so it is refused only if it would
 * stop a running node.
 */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type ControllerAddress, parseControllers } from '@fleetmq/metadata/link';
import type { ClientTls } from '@fleetmq/rpc';
import { isDomainError } from '@fleetmq/shared';
import { Cancelled, CommandError, exitCode, UsageError } from '../failure.ts';
import { say } from '../output/notices.ts';
import { readClusterState } from '../preflight/cluster-state.ts';
import { mayBeListening } from '../preflight/listening.ts';
import { type Objection, objectionsTo, objectionsWithoutLeader, type Scaling } from '../preflight/scaling.ts';
import { objectionsToSettings } from '../preflight/settings.ts';
import type { Terminal } from '../terminal.ts';

interface PreflightOptions extends Scaling {
  readonly settings: string;
  readonly controllerAddress: string;
  readonly brokerAddress: string;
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
  const highestId = Math.max(options.controllers, options.currentControllers ?? 0);
  const access = {
    controllers: addressesOf(options.controllerAddress, idsAbove(0, highestId)),
    tls: await loadCertificate(options.certs),
    timeoutMs: options.timeout,
    signal: terminal.interrupted,
  };
  try {
    return objectionsTo(options, await readClusterState(access));
  } catch (error) {
    if (!isDomainError(error)) throw error;
    await say(terminal, {}, `warning: no controller leads or responds: ${error.message}`);
  }
  const [controllers, brokers] = await Promise.all([
    runningAmong(terminal, options.controllerAddress, idsAbove(options.controllers, options.currentControllers)),
    runningAmong(terminal, options.brokerAddress, idsAbove(options.brokers, options.currentBrokers)),
  ]);
  return objectionsWithoutLeader({ controllers, brokers });
}

async function runningAmong({ interrupted }: Terminal, pattern: string, ids: readonly number[]): Promise<number[]> {
  const addresses = ids.flatMap((id) => addressesOf(pattern, [id]));
  const areRunning = await Promise.all(addresses.map((address) => mayBeListening(address, interrupted)));
  return ids.filter((_, index) => areRunning[index]);
}

function idsAbove(count: number, highestId = count): number[] {
  return Array.from({ length: highestId - count }, (_, index) => count + index + 1);
}

function addressesOf(pattern: string, ids: readonly number[]): readonly ControllerAddress[] {
  const addresses = new Set(ids.map((id) => pattern.replaceAll('{id}', String(id))));
  return parseControllers([...addresses].join(','));
}

/** There is no certificate yet if this is the change that secures the cluster. */
async function loadCertificate(directory: string | undefined): Promise<ClientTls | undefined> {
  if (directory === undefined) return undefined;
  if (!existsSync(directory)) throw new UsageError(`the directory ${directory} does not exist`, 'correct --certs');
  if (!existsSync(join(directory, 'tls.crt'))) return undefined;
  const read = (name: string): Promise<string> => readFile(join(directory, name), 'utf8');
  return { ca: await read('ca.crt'), cert: await read('tls.crt'), key: await read('tls.key') };
}

function linesOf({ reasons, commands, afterward = [] }: Objection): string[] {
  const lines = ['', ...reasons];
  if (commands.length > 0) lines.push('Run this first, as an administrator:');
  return [...lines, ...commands.map((command) => `  ${command}`), ...afterward];
}
