/** Feature levels, which enable new formats and behavior once every node supports them. */
import { AdminService, type FeatureLevel } from '@fleetmq/gen/controller/admin';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkBounds, checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { checkBody } from '../rpc/errors.ts';
import { idRule, objectRule } from './arguments.ts';
import type { AdminCalls } from './calls.ts';

export interface UpdateFeaturesOptions extends CallBounds {
  /** New levels, by feature name. Default: for each feature, the highest level that every node supports. */
  readonly levels?: Readonly<Record<string, number>>;
  /** Checks the update without making it. Default false. */
  readonly validateOnly?: boolean;
}

/**
 * `admin.features`, which lists and raises the cluster's feature levels, such as `metadata.version`.
 *
 * @see docs/operating/upgrades.md#feature-levels
 */
export class Features {
  readonly #calls: AdminCalls;

  constructor(calls: AdminCalls) {
    this.#calls = calls;
  }

  /** Returns each feature's level, and the levels that the nodes support. The read is linearizable. */
  async list(options: CallBounds = {}): Promise<readonly FeatureLevel[]> {
    const request = { clientId: this.#calls.clientId };
    const response = await this.#calls.idempotent(checkBounds('features.list()', options), async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.listFeatures, request, call), 'list features'),
    );
    return response.features;
  }

  /**
   * Raises feature levels, which cannot be undone. Kafka: `updateFeatures`.
   *
   * @throws UNSUPPORTED_VERSION or NOT_AVAILABLE, naming the nodes that prevent it.
   */
  async update(options: UpdateFeaturesOptions = {}): Promise<readonly FeatureLevel[]> {
    const rules = { levels: objectRule, validateOnly: is.boolean };
    const { levels = {}, validateOnly = false, ...bounds } = checkCall('features.update()', options, rules);
    for (const [name, level] of Object.entries(levels)) checkArgument(`the level of ${name}`, level, idRule);
    const request = { clientId: this.#calls.clientId, levels: { ...levels }, validateOnly };
    const response = await this.#calls.idempotent(bounds, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.updateFeatures, request, call), 'update features'),
    );
    this.#calls.noteVersion(response.metadataVersion);
    return response.features;
  }
}
