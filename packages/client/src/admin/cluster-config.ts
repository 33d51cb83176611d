/** The cluster-wide defaults for topic settings. */
import { AdminService, type DescribeClusterConfigResponse } from '@fleetmq/gen/controller/admin';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkBounds, checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { checkBody } from '../rpc/errors.ts';
import { configureRules, refuseExtra, settingHints, toWireChanges } from './arguments.ts';
import type { AdminCalls } from './calls.ts';
import type { ConfigureTopicOptions } from './types.ts';

export interface AlterClusterConfigOptions extends ConfigureTopicOptions {
  /** The `metadataVersion` from `describe`. The call fails if the settings have changed since. Default: no check. */
  readonly expectedVersion?: bigint;
}

/** Every setting with its source, as of a metadata version. */
export type ClusterConfigDescription = Pick<DescribeClusterConfigResponse, 'config' | 'metadataVersion'>;

const versionRule = is.rule('a metadataVersion', (value) => typeof value === 'bigint' || Number.isInteger(value));

/** `admin.clusterConfig`, which reads and changes the cluster-wide defaults for topic settings. */
export class ClusterConfig {
  readonly #calls: AdminCalls;

  constructor(calls: AdminCalls) {
    this.#calls = calls;
  }

  /** Returns the defaults. The read is linearizable. */
  async describe(options: CallBounds = {}): Promise<ClusterConfigDescription> {
    const request = { clientId: this.#calls.clientId };
    return this.#calls.idempotent(checkBounds('clusterConfig.describe()', options), async (channel, call) =>
      checkBody(
        await channel.unary(AdminService.method.describeClusterConfig, request, call),
        'settings of the cluster',
      ),
    );
  }

  /**
   * Sets or removes individual defaults, and returns all of them.
   *
   * @throws INVALID_CONFIG for an unknown setting or invalid value.
   * @throws STALE_EPOCH if the settings have changed since `expectedVersion`, possibly by an attempt of this call whose
   * response was lost.
   */
  alter(options: AlterClusterConfigOptions): Promise<ClusterConfigDescription>;
  async alter(given: AlterClusterConfigOptions, extra?: unknown): Promise<ClusterConfigDescription> {
    refuseExtra('clusterConfig.alter()', extra);
    const rules = { ...configureRules, expectedVersion: versionRule };
    const options = checkCall('clusterConfig.alter()', given, rules, { hints: settingHints(given) });
    const { expectedVersion = 0n } = options;
    const request = { clientId: this.#calls.clientId, ...toWireChanges(options), expectedVersion };
    const response = await this.#calls.idempotent(options, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.alterClusterConfig, request, call), 'settings of the cluster'),
    );
    this.#calls.noteVersion(response.metadataVersion);
    return response;
  }
}
