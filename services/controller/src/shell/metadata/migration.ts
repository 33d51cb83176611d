/**
 * Migrates the metadata of an old release when the controllers start, by the steps of `plan-migration.ts`. Brokers register
 * meanwhile, but they and the gateways load no metadata until it is done (`MetadataWatch`).
 *
 * Every controller checks the operator's consent, and not only the leader, so a rolling upgrade stops at its first node. A
 * controller that is down does not hold up the migration, because it stops at a level that it does not know.
 */
import { hasLevel, servedLevel } from '@fleetmq/metadata';
import {
  type Clock,
  type Conditions,
  DomainError,
  type Logger,
  mapConcurrently,
  SupervisedTask,
  type Timers,
} from '@fleetmq/shared';
import { awaitedBrokers, migrationEffects, planMigrationStep } from '../../domain/planning/plan-migration.ts';
import { metadataLevel } from '../../domain/view.ts';
import type { LeadershipState } from '../raft/leadership.ts';
import { commandsPerTaskMax, type Proposals } from '../raft/propose.ts';
import type { LoadedMetadata } from './loaded-metadata.ts';
import type { StateMachine } from './state-machine.ts';

export interface MigrationOptions {
  readonly stateMachine: Pick<StateMachine, 'image' | 'addListener'>;
  readonly loaded: Pick<LoadedMetadata, 'isLoaded' | 'onLoaded'>;
  readonly leadership: Pick<LeadershipState, 'isReady'>;
  readonly proposals: Pick<Proposals, 'propose'>;
  /** See `data.confirm-migration`. */
  readonly isConfirmed: boolean;
  /** Called once if the migration needs consent. The node must then be stopped. */
  readonly onNeedsConsent: (error: DomainError) => void;
  readonly conditions: Conditions;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

const roundMs = 1_000;
/** Brokers that start together with the controllers register within this time, so it is not worth a warning. */
const warnEveryMs = 10_000;

export class Migration implements AsyncDisposable {
  readonly #options: MigrationOptions;
  readonly #task: SupervisedTask;
  #warnAtMs: number | undefined;
  #isOver = false;

  constructor(options: MigrationOptions) {
    const { stateMachine, loaded, timers } = options;
    this.#options = options;
    this.#task = new SupervisedTask({ ...options, name: 'migrating the metadata' }, (signal) => this.#round(signal));
    this.#task.start({ timers, delayMs: () => (this.#isOver ? Number.POSITIVE_INFINITY : roundMs) });
    loaded.onLoaded(() => this.#wake());
    stateMachine.addListener({ onEvents: () => this.#wake() });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#task.stop();
  }

  #wake(): void {
    if (!this.#isOver) this.#task.wake();
  }

  async #round(signal: AbortSignal): Promise<void> {
    const { stateMachine, loaded, leadership, proposals, isConfirmed, logger } = this.#options;
    const { image } = stateMachine;
    // Only loaded metadata counts, because the log of a migrated cluster passes through its old levels.
    if (this.#isOver || !loaded.isLoaded || image.cluster.clusterId === '') return;
    this.#isOver = hasLevel(image.cluster.features, servedLevel);
    if (this.#isOver) return;

    const level = metadataLevel(image);
    const effects = migrationEffects(image);
    if (effects.length > 0 && !isConfirmed) return this.#refuse(level, effects);
    if (!leadership.isReady) return;
    const awaited = awaitedBrokers(image);
    if (awaited.length > 0) return this.#reportAwaited(awaited);

    const commands = planMigrationStep(image);
    logger.info({ audit: true, fromLevel: level, effects }, `migrating the metadata to level ${servedLevel.level}`);
    await mapConcurrently(commands, commandsPerTaskMax, (command) => proposals.propose(command, signal));
    if (hasLevel(stateMachine.image.cluster.features, servedLevel)) logger.info({ audit: true }, 'metadata migrated');
  }

  #refuse(level: number, effects: readonly string[]): void {
    this.#isOver = true;
    const need = `the data is at ${servedLevel.name} ${level}, and this release must migrate it to ${servedLevel.level}`;
    const consent =
      'To allow that, start every controller or server once with data.confirm-migration (see "The migration" in the manual\'s Upgrades)';
    const message = `${need}. That would ${effects.join('. It would also ')}. ${consent}`;
    this.#options.onNeedsConsent(new DomainError('INVALID_CONFIG', message));
  }

  #reportAwaited(brokerIds: readonly number[]): void {
    const { clock, conditions, logger } = this.#options;
    const nowMs = clock.monotonicMs();
    this.#warnAtMs ??= nowMs + warnEveryMs;
    if (nowMs < this.#warnAtMs) return;
    this.#warnAtMs = nowMs + warnEveryMs;
    const problem = `the migration to ${servedLevel.name} ${servedLevel.level} waits for broker ${brokerIds.join(', ')}`;
    const lost = 'If its data directory is lost, start it with an empty one, or remove it with release 0.9.0';
    const message = `${problem}: start it with this release. ${lost}`;
    logger.warn({ brokers: brokerIds }, message);
    conditions.note({ code: 'TASK_FAILING', key: 'migration', message }, 2 * warnEveryMs);
  }
}
