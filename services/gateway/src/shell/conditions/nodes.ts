/** The controllers and brokers with which a gateway exchanges conditions, and how it calls all of them at once. */
import {
  create,
  type DescMessage,
  type DescMethodUnary,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from '@bufbuild/protobuf';
import { authorityOf, type MetadataWatch } from '@fleetmq/metadata/link';
import type { LaneTransport, RawCallOptions } from '@fleetmq/rpc';
import type { Finding, Subject } from '@fleetmq/shared';
import { type DomainError, isDomainError } from '@fleetmq/shared';
import { leaderOf } from '../../domain/locate.ts';

export interface Node {
  readonly role: 'controller' | 'broker';
  /** A controller that has never responded may be known only by its address. */
  readonly subject: Subject;
  readonly url: string;
}

/** It has either a response or an error. */
export interface Outcome<Response> {
  readonly node: Node;
  readonly response?: Response;
  readonly error?: DomainError;
}

export const nodeTimeoutMs = 2_000;

/** Leaves out fenced brokers, which the controllers report, and the controllers of another cluster. */
export function nodesOf(watch: MetadataWatch): Node[] {
  const own = watch.controllers.filter((address) => watch.foreignError(address) === undefined);
  const named = own.filter(({ controllerId }) => controllerId !== undefined);
  const nodes = new Map<Subject, Node>();
  // The addresses that the quorum has reported come before the configured ones.
  for (const address of named.length > 0 ? named : own) {
    const subject = `controller ${address.controllerId ?? authorityOf(address)}` as const;
    if (!nodes.has(subject)) nodes.set(subject, { role: 'controller', subject, url: `http://${authorityOf(address)}` });
  }
  // The controllers' conditions may explain why the metadata has not arrived.
  if (!watch.isLoaded) return [...nodes.values()];
  for (const { brokerId, state } of watch.image.brokers()) {
    const [subject, url] = [`broker ${brokerId}` as const, leaderOf(watch.image, brokerId)?.url];
    if (state !== 'fenced' && url !== undefined) nodes.set(subject, { role: 'broker', subject, url });
  }
  return [...nodes.values()];
}

/** The calls are raw, because a broker in the same process then needs no socket. */
export function callNodes<Input extends DescMessage, Output extends DescMessage>(
  nodes: readonly Node[],
  transportAt: (url: string) => LaneTransport,
  method: DescMethodUnary<Input, Output>,
  request: MessageInitShape<Input>,
  options: RawCallOptions,
): Promise<Outcome<MessageShape<Output>>>[] {
  const bytes = toBinary(method.input, create(method.input, request));
  return nodes.map(async (node) => {
    try {
      return {
        node,
        response: fromBinary(method.output, await transportAt(node.url).rawUnary(method, bytes, options)),
      };
    } catch (error) {
      if (!isDomainError(error)) throw error;
      return { node, error };
    }
  });
}

/** Whether no controller said that it leads. */
export function lacksLeader<Response>(
  outcomes: readonly Outcome<Response>[],
  leads: (response: Response) => boolean,
): boolean {
  return outcomes.every(
    ({ node, response }) => node.role !== 'controller' || response === undefined || !leads(response),
  );
}

export function noControllerLeader(gateway: Subject, outcomes: readonly Outcome<unknown>[]): Finding {
  const controllers = outcomes.filter(({ node }) => node.role === 'controller');
  const responding = controllers.filter(({ error }) => error === undefined).length;
  const message = `the controllers are not responding: ${gateway} reaches ${responding} of ${controllers.length}, and no leader`;
  return { code: 'NO_CONTROLLER_LEADER', subject: gateway, message };
}
