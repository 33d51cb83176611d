/** Mutants of the rules that demote slow brokers, fence dead ones early and work around cut links. */
import { IsrProposer } from '@fleetmq/broker/sim';
import { Metadata } from '@fleetmq/client/sim';
import { BrokerLinks, Liveness, MinInsync, Slowness } from '@fleetmq/controller/sim';
import { Reachability } from '@fleetmq/gateway/sim';
import { trial } from '../../fleet/illness/seed.ts';
import type { FleetMutant } from '../fleet-mutant.ts';
import { method, patch, together } from '../mutant.ts';

export const illnessMutants: readonly FleetMutant[] = [
  {
    name: 'slow-broker-stays',
    about: 'no latency counts as slow',
    caughtBy: 'a slow broker is demoted',
    fixed: trial('one-slow'),
    apply: () => patch(Slowness.prototype, 'limitMs', () => () => Number.POSITIVE_INFINITY),
  },
  {
    name: 'demotion-below-minimum',
    about: 'the controllers take a demoted broker out of an ISR that needs it',
    caughtBy: 'a demotion keeps min.insync.replicas',
    fixed: { ...trial('relapse'), replicationFactor: 3, minInsyncReplicas: 3 },
    apply: () => patch(MinInsync.prototype, 'of', () => () => 1),
  },
  {
    name: 'demoted-broker-readmitted',
    about: 'a leader adds a demoted broker to the ISR as soon as it has caught up',
    caughtBy: 'a demoted broker stays out of the ISR',
    fixed: trial('one-slow'),
    apply: () =>
      method(IsrProposer.prototype, 'joinerEpoch').withArguments(([replica, brokerId]) => {
        const { topicId, partition, config } = replica;
        return [{ topicId, partition, config: { ...config, minInsyncReplicas: 3 } } as typeof replica, brokerId];
      }),
  },
  {
    name: 'demoted-broker-never-needed',
    about: 'a leader keeps a demoted broker out of an ISR that is too small to commit',
    caughtBy: 'a demoted broker rejoins when it is needed',
    fixed: trial('one-slow'),
    apply: () => {
      const isDemoted = new Map<number, boolean>();
      return together(
        method(Slowness.prototype, 'judge').withArguments((args) => {
          isDemoted.set(args[0].brokerId, args[0].slow !== undefined);
          return args;
        }),
        patch(
          IsrProposer.prototype,
          'joinerEpoch',
          (real) =>
            function (this: IsrProposer, replica, brokerId) {
              return isDemoted.get(brokerId) ? undefined : Reflect.apply(real, this, [replica, brokerId]);
            },
        ),
      );
    },
  },
  {
    name: 'slow-without-comparison',
    about: 'a broker is slow whatever the latency of its peers',
    caughtBy: 'equally slow brokers are not demoted',
    fixed: trial('all-slow'),
    apply: () => patch(Slowness.prototype, 'limitMs', () => () => 100),
  },
  {
    name: 'busiest-broker-demoted',
    about: "a broker's load does not excuse its latency",
    caughtBy: 'the busiest broker is not demoted',
    fixed: trial('busiest'),
    apply: () => patch(Slowness.prototype, 'isBusiest', () => () => false),
  },
  {
    name: 'return-at-first-fast-write',
    about: 'one good measurement ends a demotion',
    caughtBy: 'a demotion does not flap',
    fixed: trial('relapse'),
    apply: () =>
      patch(
        Slowness.prototype,
        'judge',
        (real) =>
          function (this: Slowness, broker, speed, ...rest) {
            const slow = Reflect.apply(real, this, [broker, speed, ...rest]);
            return (speed.disk ?? 0) < 50 ? undefined : slow;
          },
      ),
  },
  {
    name: 'relapse-forgotten',
    about: 'a broker returns as quickly from its second demotion as from its first',
    caughtBy: 'a demotion does not flap',
    fixed: trial('relapse'),
    apply: () => {
      const successors = new WeakMap<Slowness, Slowness>();
      return patch(
        Slowness.prototype,
        'judge',
        (real) =>
          function (this: Slowness, broker, ...rest) {
            const slow = Reflect.apply(real, successors.get(this) ?? this, [broker, ...rest]);
            if (broker.slow && !slow) successors.set(this, new Slowness({ slowMs: 100, sessionTimeoutMs: 3_000 }));
            return slow;
          },
      );
    },
  },
  {
    name: 'demotion-never-ends',
    about: 'a demoted broker never counts as recovered',
    caughtBy: 'a recovered broker returns',
    fixed: trial('relapse'),
    apply: () =>
      method(Slowness.prototype, 'judge').withArguments(([broker, speed, ...rest]) => [
        broker,
        broker.slow ? { ...speed, disk: 400 } : speed,
        ...rest,
      ]),
  },
  {
    name: 'closed-connections-ignored',
    about: 'the controllers wait a whole session for a killed broker',
    caughtBy: 'a killed broker is fenced early',
    fixed: trial('suspicions'),
    apply: () => patch(Liveness.prototype, 'suspect', () => () => undefined),
  },
  {
    name: 'silence-taken-for-death',
    about: 'a ping without a response counts as a closed connection',
    caughtBy: 'silence alone fences no broker early',
    fixed: trial('suspicions'),
    apply: () =>
      method(Liveness.prototype, 'suspect').withArguments(([peer, nowMs]) => [{ ...peer, closed: true }, nowMs]),
  },
  {
    name: 'heartbeats-clear-no-suspicion',
    about: 'a suspected broker is fenced although its heartbeats arrive',
    caughtBy: 'a broker that sends heartbeats is not fenced',
    fixed: trial('suspicions'),
    apply: () => {
      const suspects = new WeakMap<Liveness, number>();
      return together(
        method(Liveness.prototype, 'suspect').withArguments((args, liveness) => {
          suspects.set(liveness, args[0].brokerId);
          return args;
        }),
        patch(
          Liveness.prototype,
          'heard',
          (real) =>
            function (this: Liveness, life, nowMs) {
              if (suspects.get(this) !== life.brokerId) Reflect.apply(real, this, [life, nowMs]);
            },
        ),
      );
    },
  },
  {
    name: 'cut-leader-stays',
    about: 'the controllers ignore that a leader reaches none of its followers',
    caughtBy: 'a leader that is cut off from its followers is replaced',
    fixed: trial('cut-leader'),
    apply: () => patch(BrokerLinks.prototype, 'replacements', () => () => []),
  },
  {
    name: 'successor-cut-off-too',
    about: "a leader is replaced whatever its successor's links",
    caughtBy: 'no leader is replaced by one that cannot commit either',
    fixed: { ...trial('cut-leader'), brokers: 3 },
    apply: () => patch(BrokerLinks.prototype, 'couldCommit', () => () => true),
  },
  {
    name: 'gateway-hides-cut',
    about: 'a gateway reports every node as reachable',
    caughtBy: 'a client leaves a gateway that cannot reach a leader',
    fixed: trial('cut-gateway'),
    apply: () =>
      patch(Reachability.prototype, 'check', () => async () => ({
        unreachableBrokerIds: [],
        controllersUnreachable: false,
      })),
  },
  {
    name: 'one-gateway-for-all-leaders',
    about: 'a client uses a single gateway although each misses another leader',
    caughtBy: 'a client reaches each leader through the gateway that can',
    fixed: trial('cut-gateway'),
    apply: () =>
      patch(
        Metadata.prototype,
        'route',
        (real) =>
          function (this: Metadata, ...args) {
            return this.viaGateway ? this.anyChannel() : Reflect.apply(real, this, args);
          },
      ),
  },
];
