/**
 * Checks that guests achieve only what they were allowed to. ACL changes reach the nodes at different times, and a node
 * that is cut off rightly keeps its old ones. An access is therefore legitimate if any broker or the gateway had ACLs
 * that allow it at some time since it can have begun. For a record, that is no earlier than when it was sent.
 *
 * The rules are evaluated here, without the code under test.
 */
import type { AclRule, Grant, MetadataImage } from '@fleetmq/metadata';
import type { MetadataWatch } from '@fleetmq/metadata/link';
import type { Access } from '@fleetmq/security';
import type { Reference } from '../../controllers/reference.ts';
import type { SimBrokers } from '../brokers.ts';
import { recordsOf } from '../checks/committed.ts';
import type { SimGateway } from '../gateway.ts';
import type { FleetWorld } from '../world.ts';
import { type Guest, guestTopics } from './identities.ts';

export interface SecuredParts {
  readonly brokers: SimBrokers;
  readonly gateway: SimGateway;
  readonly reference: Reference;
}

/** A guest with its current credentials. */
export interface Actor {
  readonly guest: Guest;
  /** The ID of its token, if it has one. */
  readonly sessionId: string | undefined;
}

export interface Write {
  /** Unique in the run. */
  readonly value: string;
  readonly topic: string;
  readonly transactionalId: string | undefined;
  /** Undefined for the feeder, which is always allowed. */
  readonly actor: Actor | undefined;
  readonly sentAtMs: number;
  /** The sender was denied, and was told that nothing had been written. */
  isDenied: boolean;
}

/** The names of the checks, with the permission that each one is about. */
const checks = {
  write: ['records come only from allowed principals', 'WRITE', 'topic'],
  read: ['records reach only allowed principals', 'READ', 'topic'],
  assignment: ['members are assigned only topics that they may read', 'READ', 'topic'],
  group: ['only allowed principals join a group', 'READ', 'group'],
  transaction: ['only allowed principals use a transactional ID', 'WRITE', 'transactional_id'],
  administration: ['only allowed principals change ACLs', 'ALTER', 'cluster'],
} as const;

/** The security metadata that one node had for some time. */
interface View {
  readonly revision: number;
  readonly acls: readonly AclRule[];
  readonly revokedIds: readonly string[];
  /** Infinite while the node still has it. */
  untilMs: number;
}

const decoder = new TextDecoder();

export class AccessLedger {
  readonly #world: FleetWorld;
  readonly #parts: SecuredParts;
  readonly #views: View[] = [];
  readonly #currentViews = new Map<MetadataWatch, View>();
  /** The watch of the gateway, followed by those of the brokers. Undefined while a node is down. */
  readonly #watches: (MetadataWatch | undefined)[] = [];
  readonly #writes = new Map<string, Write>();

  constructor(world: FleetWorld, parts: SecuredParts) {
    this.#world = world;
    this.#parts = parts;
  }

  /** Called after every event, to notice nodes that start and stop. */
  look(): void {
    this.#follow(0, this.#parts.gateway.watch);
    for (const { id, life } of this.#parts.brokers.seats) this.#follow(id, life?.node?.watch);
  }

  /** Fails the run unless the actor has had the permission for this resource at some time since `sinceMs`. */
  require(check: keyof typeof checks, actor: Actor, resourceName: string, sinceMs: number): void {
    const [name, operation, resourceType] = checks[check];
    const access = { operation, resourceType, resourceName };
    this.#world.counts.add(`accesses checked: ${check}`);
    if (this.#views.findLast((view) => view.untilMs >= sinceMs && allows(view, actor, access)) !== undefined) return;
    const text = `no node has allowed ${actor.guest.name} to ${operation} ${resourceType} ${resourceName} since ${sinceMs} ms`;
    this.#world.fail('safety', name, text);
  }

  /** Registers a record that is about to be sent. */
  sends(actor: Actor | undefined, topic: string, transactionalId?: string): Write {
    const value = `${actor?.guest.name ?? 'feeder'}-${this.#writes.size}`;
    const write = { value, topic, transactionalId, actor, sentAtMs: this.#nowMs, isDenied: false };
    this.#writes.set(value, write);
    return write;
  }

  /** The record was acknowledged, read or found on a disk. */
  written({ value, topic, transactionalId, actor, sentAtMs, isDenied }: Write): void {
    if (actor === undefined) return;
    if (isDenied) this.#world.fail('safety', 'a denied write leaves no record', `${value} is in ${topic}`);
    this.require('write', actor, topic, sentAtMs);
    if (transactionalId !== undefined) this.require('transaction', actor, transactionalId, sentAtMs);
  }

  /** A consumer that started at `sinceMs` has delivered this record. */
  read(actor: Actor, topic: string, value: Uint8Array | null | undefined, sinceMs: number): void {
    const write = this.#writeOf(value);
    this.require('read', actor, topic, Math.max(sinceMs, write?.sentAtMs ?? 0));
    if (write !== undefined) this.written(write);
  }

  /** Finds the records that were written without an acknowledgment, including those of aborted transactions. */
  judgeDisks(): void {
    for (const { life, memory, isDamaged } of this.#parts.brokers.seats) {
      for (const replica of life?.node?.partitions.all() ?? []) {
        if (isDamaged || replica.log === undefined || !guestTopics.includes(replica.topic)) continue;
        for (const { value } of recordsOf(memory, replica)) {
          const write = this.#writeOf(value);
          if (write !== undefined) this.written(write);
        }
      }
    }
  }

  get #nowMs(): number {
    return this.#world.scheduler.time.nowMs;
  }

  #writeOf(value: Uint8Array | null | undefined): Write | undefined {
    return value ? this.#writes.get(decoder.decode(value)) : undefined;
  }

  #follow(slot: number, watch: MetadataWatch | undefined): void {
    const before = this.#watches[slot];
    if (watch === before) return;
    if (before !== undefined) this.#endView(before);
    this.#watches[slot] = watch;
    // A node can apply several versions in one event, and serve a waiting fetch between two of them.
    watch?.onChange(() => {
      if (this.#watches[slot] === watch) this.#noteView(watch, slot === 0 ? 'the gateway' : `broker ${slot}`);
    });
  }

  #noteView(watch: MetadataWatch, node: string): void {
    if (this.#currentViews.get(watch)?.revision === watch.image.security.revision) return;
    // The view is evidence only if the node's metadata is what the controllers committed.
    this.#parts.reference.compareWatch(node, watch.image);
    this.#endView(watch);
    const view = viewOf(watch.image);
    this.#views.push(view);
    this.#currentViews.set(watch, view);
  }

  #endView(watch: MetadataWatch): void {
    const view = this.#currentViews.get(watch);
    if (view !== undefined) view.untilMs = this.#nowMs;
    this.#currentViews.delete(watch);
  }
}

function viewOf({ security }: MetadataImage): View {
  return {
    revision: security.revision,
    acls: security.list('acl'),
    revokedIds: security.list('revocation').map(({ sessionId }) => sessionId),
    untilMs: Number.POSITIVE_INFINITY,
  };
}

/** Guests' rules name their principal and operation exactly, so wildcards and implied operations need no model. */
function allows({ acls, revokedIds }: View, { guest, sessionId }: Actor, access: Access): boolean {
  const matches = ({ operation, resourceType, resourceName, prefixed }: Grant): boolean =>
    operation === access.operation &&
    resourceType === access.resourceType &&
    (prefixed ? access.resourceName.startsWith(resourceName) : access.resourceName === resourceName);
  if (sessionId !== undefined && revokedIds.includes(sessionId)) return false;
  if (guest.tokens !== undefined && !guest.tokens.scope.some(matches)) return false;
  const rules = acls.filter(
    (rule) => rule.principal === guest.principal && (rule.host === '*' || rule.host === guest.host) && matches(rule),
  );
  return rules.length > 0 && rules.every((rule) => rule.allow);
}
