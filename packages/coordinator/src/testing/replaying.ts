/** A group coordinator with its log, clock and topics, for tests. */
import { GroupCoordinator } from '../groups/coordinator.ts';
import { defaultGroupLimits, type GroupLimits } from '../groups/limits.ts';
import { TopicPatterns } from '../groups/patterns.ts';
import { decodeGroupRecord, encodeGroupRecord } from '../groups/record-codec.ts';
import type { CallMoment, Decision } from '../groups/requests.ts';
import type { GroupRecord, TopicView } from '../groups/values.ts';
import { StoredLog } from './stored-log.ts';

/** The wall-clock time at which `nowMs` is 0. */
const startedAtMs = 1_700_000_000_000;

export class ReplayingCoordinator extends StoredLog<GroupCoordinator, GroupRecord> {
  readonly topics = new Map<string, TopicView>();
  readonly recordLifetimes = new Map<string, number>();
  /** The racks of the partition leaders, by topic and partition. */
  readonly racks = new Map<string, readonly string[]>();
  nowMs = 0;
  /** False stands for release 0.2.0. */
  storesBaselines = true;
  readonly #patterns = new TopicPatterns();

  constructor(limits: Partial<GroupLimits> = {}) {
    super({
      create: () => new GroupCoordinator({ ...defaultGroupLimits, ...limits }),
      encode: encodeGroupRecord,
      decode: decodeGroupRecord,
      stateOf: ({ groups }) => groups,
    });
  }

  override carryOut<Answer>({ answer, records }: Decision<Answer>): Answer {
    return super.carryOut({
      answer,
      records: records.filter(({ kind }) => this.storesBaselines || kind !== 'baseline'),
    });
  }

  get moment(): CallMoment {
    return {
      nowMs: this.nowMs,
      wallMs: startedAtMs + this.nowMs,
      topics: (name) => this.topics.get(name),
      recordLifetimeMs: (topic) => this.recordLifetimes.get(topic) ?? 0,
      rackOf: ({ topic, partition }) => this.racks.get(topic)?.[partition] ?? '',
      matching: (pattern) => this.#patterns.matching(pattern, [...this.topics.keys()].sort()),
    };
  }
}
