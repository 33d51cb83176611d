/** The cluster's own settings: what every topic has that does not say otherwise. */
import { AdminService, type DescribeClusterConfigResponse } from '@fleetmq/gen/controller/admin';
import type { CallBounds } from '../metadata.ts';
import { checkBody } from '../rpc/errors.ts';
import type { AdminCalls } from './calls.ts';

export interface ConfigChanges {
  /** New values, as text. */
  readonly set?: Readonly<Record<string, string>>;
  /** Settings that are inherited again. */
  readonly remove?: readonly string[];
}

export interface AlterClusterConfigOptions extends CallBounds {
  /** Only check. */
  readonly validateOnly?: boolean;
  /** The `metadataVersion` of a description: nothing is changed if the settings have changed since. Default: whatever they are. */
  readonly expectedVersion?: bigint;
}

/** All settings with their source, as of a version. */
export type ClusterConfigDescription = Pick<DescribeClusterConfigResponse, 'config' | 'metadataVersion'>;

export class ClusterConfig {
  readonly #calls: AdminCalls;

  constructor(calls: AdminCalls) {
    this.#calls = calls;
  }

  /** Linearizable. */
  describe(options: CallBounds = {}): Promise<ClusterConfigDescription> {
    const request = { clientId: this.#calls.clientId };
    return this.#calls.idempotent(options, async (channel, call) =>
      checkBody(
        await channel.unary(AdminService.method.describeClusterConfig, request, call),
        'settings of the cluster',
      ),
    );
  }

  /**
   * Sets and removes settings one by one; answers all of them. INVALID_CONFIG; STALE_EPOCH: they have changed since
   * `expectedVersion`, maybe by this very call, if the answer of a first attempt was lost.
   */
  async alter(changes: ConfigChanges, options: AlterClusterConfigOptions = {}): Promise<ClusterConfigDescription> {
    const { validateOnly = false, expectedVersion = 0n } = options;
    const request = {
      clientId: this.#calls.clientId,
      set: { ...changes.set },
      remove: [...(changes.remove ?? [])],
      validateOnly,
      expectedVersion,
    };
    const response = await this.#calls.idempotent(options, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.alterClusterConfig, request, call), 'settings of the cluster'),
    );
    this.#calls.noteVersion(response.metadataVersion);
    return response;
  }
}
