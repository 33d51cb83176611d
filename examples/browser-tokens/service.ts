/** What the modules of the backend share. */
import type { Client } from '@fleetmq/client';
import { backendPassword, connectAs } from './cluster.ts';

export const client: Client = await connectAs('backend', backendPassword());

/** An error whose message is meant for the user. */
export class Refusal extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}
