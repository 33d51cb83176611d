/** Administration of the cluster's nodes. */

import type { BrokerMetadata } from '@fleetmq/gen/common/metadata';
import { AdminService, type ControllerStatus } from '@fleetmq/gen/controller/admin';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkBounds, checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { checkBody } from '../rpc/errors.ts';
import type { Metadata } from '../rpc/metadata.ts';
import type { Run } from '../rpc/or-done.ts';
import { idRule, throttleRule } from './arguments.ts';
import type { AdminCalls } from './calls.ts';
import { type Condition, listConditions } from './conditions.ts';
import type {
  AddControllerOptions,
  ClusterDescription,
  ControllerAddress,
  DrainedBroker,
  DrainOptions,
} from './types.ts';

export class Nodes {
  readonly #calls: AdminCalls;
  readonly #metadata: Metadata;
  readonly #clientId: string;

  constructor(calls: AdminCalls, metadata: Metadata) {
    this.#calls = calls;
    this.#metadata = metadata;
    this.#clientId = calls.clientId;
  }

  conditions(given: CallBounds = {}): Promise<Condition[]> {
    return listConditions(this.#calls, given);
  }

  async describeCluster(given: CallBounds = {}): Promise<ClusterDescription> {
    const options = checkBounds('describeCluster()', given);
    return this.#calls.idempotent(options, async (channel, call) =>
      checkBody(
        await channel.unary(AdminService.method.describeCluster, { clientId: this.#clientId }, call),
        'describe cluster',
      ),
    );
  }

  async listControllers(options: CallBounds = {}): Promise<readonly ControllerStatus[]> {
    return this.#calls.idempotent(checkBounds('listControllers()', options), this.#listControllers);
  }

  async addController(address: ControllerAddress, given: AddControllerOptions = {}): Promise<number> {
    const options = checkCall('addController()', given, {
      id: idRule,
      diskId: is.string,
      learnerOnly: is.boolean,
    });
    const { id = 0, diskId = '', learnerOnly = false } = options;
    const request = { clientId: this.#clientId, controllerId: id, ...checkAddress(address), diskId, learnerOnly };
    const place = `${address.host}:${address.port}`;
    const response = await this.#calls.idempotent(options, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.addController, request, call), `add controller ${place}`),
    );
    return response.controllerId;
  }

  async replaceController(
    replacedId: number,
    address: ControllerAddress,
    given: Omit<AddControllerOptions, 'learnerOnly'> = {},
  ): Promise<number> {
    checkArgument('replacedId', replacedId, idRule);
    const options = checkCall<AddControllerOptions>('replaceController()', given, {
      id: idRule,
      diskId: is.string,
      learnerOnly: is.rule('false, because it replaces a voter', (value) => value === false),
    });
    const { id = 0, diskId = '' } = options;
    const request = { clientId: this.#clientId, replacedId, controllerId: id, ...checkAddress(address), diskId };
    const response = await this.#calls.idempotent(options, async (channel, call) =>
      checkBody(
        await channel.unary(AdminService.method.replaceController, request, call),
        `replace controller ${replacedId}`,
      ),
    );
    return response.controllerId;
  }

  async removeController(id: number, given: CallBounds & { readonly force?: boolean } = {}): Promise<void> {
    checkArgument('id', id, idRule);
    const options = checkCall('removeController()', given, { force: is.boolean });
    const request = { clientId: this.#clientId, controllerId: id, force: options.force ?? false };
    await this.#calls.change(
      'INVALID_REQUEST',
      options,
      async (channel, call) =>
        checkBody(await channel.unary(AdminService.method.removeController, request, call), `remove controller ${id}`),
      async (channel, call) => (await this.#listControllers(channel, call)).every((each) => each.controllerId !== id),
    );
  }

  async transferController(target = 0, given: CallBounds = {}): Promise<number> {
    checkArgument('target', target, idRule);
    const options = checkBounds('transferController()', given);
    const request = { clientId: this.#clientId, targetId: target };
    const response = await this.#calls.idempotent(options, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.transferController, request, call), 'transfer controllers'),
    );
    return response.leaderId;
  }

  async drainBroker(id: number, given: DrainOptions = {}): Promise<DrainedBroker> {
    checkArgument('id', id, idRule);
    const options = checkCall('drainBroker()', given, {
      moveReplicas: is.boolean,
      cancel: is.boolean,
      bytesPerSecondMax: throttleRule,
    });
    const { moveReplicas = false, cancel = false } = options;
    const bytesPerSecondMax = BigInt(moveReplicas ? (options.bytesPerSecondMax ?? 0) : 0);
    const request = { clientId: this.#clientId, brokerId: id, moveReplicas, cancel, bytesPerSecondMax };
    const response = await this.#calls.idempotent(options, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.drainBroker, request, call), `drain broker ${id}`),
    );
    return { remainingLeaders: response.remainingLeaders, reassignmentId: response.reassignmentId };
  }

  async unregisterBroker(id: number, given: CallBounds & { readonly force?: boolean } = {}): Promise<void> {
    checkArgument('id', id, idRule);
    const options = checkCall('unregisterBroker()', given, { force: is.boolean });
    const request = { clientId: this.#clientId, brokerId: id, force: options.force ?? false };
    const done = await this.#calls.change('BROKER_NOT_FOUND', options, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.unregisterBroker, request, call), `unregister broker ${id}`),
    );
    if (done !== undefined) this.#metadata.noteVersion(done.metadataVersion);
  }

  async brokers(given: CallBounds = {}): Promise<readonly BrokerMetadata[]> {
    const options = checkBounds('brokers()', given);
    return this.#metadata.brokers(this.#calls.bounds(options));
  }

  readonly #listControllers: Run<readonly ControllerStatus[]> = async (channel, call) => {
    const response = await channel.unary(AdminService.method.listControllers, { clientId: this.#clientId }, call);
    return checkBody(response, 'list controllers').controllers;
  };
}

function checkAddress(address: ControllerAddress): ControllerAddress {
  checkArgument('host', address?.host, is.string);
  checkArgument('port', address.port, idRule);
  return { host: address.host, port: address.port };
}
