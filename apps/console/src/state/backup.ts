/** The state of the cluster's backup. */
import { backupHealthOf } from '@fleetmq/client/formats';
import type { BackupStatus, Client } from '@fleetmq/client/web';
import { formatDuration, plural } from '../format.ts';
import type { Tone } from '../ui/layout.tsx';
import { hasCode, messageOf } from './errors.ts';
import { type Resource, useResource } from './resource.ts';

/** `status` is undefined if backup is off. */
type Backup = Resource<{ readonly status: BackupStatus | undefined }>;

export function useBackup(): Backup {
  const load = async ({ admin }: Client, signal: AbortSignal) => ({
    status: await admin.backup.status({ signal, timeoutMs: 5_000 }),
  });
  return useResource('backup', load, 5_000);
}

/** Returns undefined while there is nothing to say: the status is loading or forbidden. */
export function describeBackup({ value, error }: Backup): { readonly tone: Tone; readonly text: string } | undefined {
  if (hasCode(error, 'UNAUTHORIZED')) return undefined;
  if (error !== undefined) return { tone: 'warning', text: `The backup's state is unknown: ${messageOf(error)}` };
  if (value === undefined) return undefined;
  const { status } = value;
  if (status === undefined)
    return { tone: 'neutral', text: 'Backup is off. Set backup.url on the brokers to turn it on.' };
  const { state, needsAttention, text } = backupHealthOf(status);
  const { length } = status.restoreIds;
  const restores = length === 0 ? '' : ` ${plural(length, 'restore')} ${length === 1 ? 'is' : 'are'} in progress.`;
  const tone = state === 'failing' ? 'danger' : needsAttention || status.unrestored ? 'warning' : 'neutral';
  return { tone, text: `The backup is ${text}. Its lag is ${formatDuration(status.lagMs)}.${restores}` };
}
