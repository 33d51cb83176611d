/**
 * `cluster.json`, in which a server remembers its place in a cluster. A joiner writes it before its first request, and the first
 * server when it admits another. The controllers' current addresses are in the Raft log, so `peers` has only those of the join.
 */
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { DomainError } from '@fleetmq/shared';
import { openNodeDisk } from '@fleetmq/shared/node';
import { z } from 'zod';

const fileName = 'cluster.json';

const memberSchema = z.object({
  format: z.literal(1),
  /** A joiner is `admitted` once it has its ID and the CA, and `started` once its controller has a directory. */
  state: z.enum(['joining', 'admitted', 'started', 'removed']),
  clusterId: z.string().min(1),
  /** Empty on the first server. */
  machineId: z.string(),
  /** 0 while joining. */
  serverId: z.int().nonnegative(),
  address: z.string().min(1),
  mode: z.enum(['open', 'secured']),
  /** As `id@host:port`. */
  peers: z.array(z.string()),
  /** See `shared-settings.ts`. */
  settings: z.record(z.string(), z.string()).optional(),
});

export type Member = z.output<typeof memberSchema>;

export function readMember(folder: string): Member | undefined {
  const path = resolve(folder, fileName);
  if (!existsSync(path)) return undefined;
  const text = readFileSync(path, 'utf8');
  try {
    return memberSchema.parse(JSON.parse(text));
  } catch (cause) {
    const advice =
      'put the original back, or remove this server from its cluster and join again with an empty directory';
    throw new DomainError('INVALID_CONFIG', `${path} is corrupt or from a newer release: ${advice}`, { cause });
  }
}

export async function writeMember(folder: string, member: Member): Promise<void> {
  const disk = await openNodeDisk(folder);
  await disk.writeFileAtomic(fileName, Buffer.from(`${JSON.stringify(member, undefined, 2)}\n`));
}
