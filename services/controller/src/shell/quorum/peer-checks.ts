/** Finds out which voters a controller can call, on the connections that an election would use. */
import { createClient, type Transport } from '@connectrpc/connect';
import { ControllerRaftService, type GetConfigurationResponse } from '@fleetmq/gen/controller/raft';
import { apiVersion } from '@fleetmq/metadata';
import type { PeerCheck } from '../../domain/servers/loss-risk.ts';

export interface PeerChecksOptions {
  readonly controllerId: number;
  readonly clusterId: () => string;
  readonly memberIds: () => readonly number[];
  readonly transportTo: (controllerId: number) => Transport;
  readonly isOutOfSpace: () => boolean;
  readonly impairment: () => string | undefined;
}

const callMs = 1_500;

export class PeerChecks {
  readonly #options: PeerChecksOptions;

  constructor(options: PeerChecksOptions) {
    this.#options = options;
  }

  /** Calls these controllers. It leaves out those that it does not know as members yet. */
  async check(controllerIds: readonly number[], signal: AbortSignal): Promise<PeerCheck> {
    const { controllerId: ownId, memberIds, isOutOfSpace, impairment } = this.#options;
    const ids = memberIds().filter((id) => id !== ownId && controllerIds.includes(id));
    const responses = await Promise.all(ids.map((id) => this.#call(id, [], callMs, signal)));
    return {
      reachedIds: ids.filter((_, index) => responses[index] !== undefined),
      missedIds: ids.filter((_, index) => responses[index] === undefined),
      isOutOfSpace: isOutOfSpace(),
      impairment: impairment() ?? '',
    };
  }

  /** Returns the result of `check` at a member, or undefined if that does not respond. */
  async askOf(
    controllerId: number,
    controllerIds: readonly number[],
    signal: AbortSignal,
  ): Promise<PeerCheck | undefined> {
    if (controllerId === this.#options.controllerId) return await this.check(controllerIds, signal);
    const response = await this.#call(controllerId, controllerIds, 2 * callMs, signal);
    return response?.peerCheck;
  }

  /** Another controller at the same address does not count as a response. */
  async #call(
    controllerId: number,
    checkedIds: readonly number[],
    timeoutMs: number,
    signal: AbortSignal,
  ): Promise<GetConfigurationResponse | undefined> {
    const { transportTo, clusterId } = this.#options;
    try {
      const client = createClient(ControllerRaftService, transportTo(controllerId));
      const request = { version: apiVersion, checkControllerIds: [...checkedIds] };
      const response = await client.getConfiguration(request, { timeoutMs, signal });
      return response.controllerId === controllerId && response.clusterId === clusterId() ? response : undefined;
    } catch {
      return undefined; // Whatever the cause, a vote request would fail too.
    }
  }
}
