/** Connects to the cluster that `fleetmq dev --secure` runs in the current directory, unless the environment names another. */
import { readFile } from 'node:fs/promises';
import { type Client, connect } from '@fleetmq/client';

export const url: string = process.env.FLEETMQ_URL ?? 'https://127.0.0.1:7600';

export async function connectAs(username: string, password: string): Promise<Client> {
  const ca = await readFile(process.env.FLEETMQ_TLS_CA ?? '.fleetmq/security/ca.crt');
  return connect({ url, tls: { ca }, auth: { username, password } });
}

export function backendPassword(): string {
  if (process.env.BACKEND_PASSWORD) return process.env.BACKEND_PASSWORD;
  throw new Error('set BACKEND_PASSWORD to a password of your choice');
}
