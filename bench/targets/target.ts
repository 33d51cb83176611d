/** The server side of a measurement: its processes, data directory and endpoints. */
import type { DriverSpec } from '../client/driver.ts';

export interface ServerProcess {
  readonly name: string;
  readonly pid: number;
  /** Whether the process stores records, in which case its memory is reported. */
  readonly isBroker: boolean;
}

export interface Entrance {
  /** How durable a write is when this endpoint acknowledges it. */
  readonly durability: string;
  /** The clients that can use this endpoint. The fastest one is reported. */
  readonly drivers: readonly DriverSpec[];
}

export interface Target extends AsyncDisposable {
  readonly version: string;
  readonly processes: readonly ServerProcess[];
  /** The directory in which the records are stored. */
  readonly dataFolder: string;
  readonly entrances: Readonly<Record<string, Entrance>>;
}

/** Starts a target in an existing, empty directory. Throws NotAvailable if the machine lacks a prerequisite. */
export type StartTarget = (folder: string) => Promise<Target>;

/** The machine lacks a prerequisite of a case. The other cases are still measured. */
export class NotAvailable extends Error {}
