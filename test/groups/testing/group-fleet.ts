/** A fleet in which members of groups share topics of four partitions. */
import { codec, type GroupConsumer, type GroupConsumerOptions } from '@fleetmq/client';
import { type Fleet, startFleet } from '@fleetmq/testkit';

export const partitions = 4;

export interface GroupFleet {
  readonly fleet: Fleet;
  make(topic: string): Promise<unknown>;
  /** Sends the values `from` to `to`, spread over the partitions. */
  fill(topic: string, from: number, to: number): Promise<void>;
  /** Of the topic's own group, `of-TOPIC`; reads from the beginning. */
  member(topic: string, options?: Partial<GroupConsumerOptions<string, string>>): GroupConsumer<string, string>;
}

export async function startGroupFleet(sessionTimeout = '5min'): Promise<GroupFleet> {
  const groups = { 'groups.partitions': 1, 'groups.session-timeout-ms': sessionTimeout, 'groups.heartbeat-ms': 100 };
  const fleet = await startFleet({ settings: { broker: groups } });
  return {
    fleet,
    make: (topic) => fleet.client.admin.topics.create(topic, { partitions }),
    async fill(topic, from, to) {
      await using producer = fleet.client.producer();
      const values = Array.from({ length: to - from }, (_, index) => from + index);
      await Promise.all(
        values.map((value) =>
          producer.send(topic, String(value), { key: `k${value % 7}`, partition: value % partitions }),
        ),
      );
    },
    member: (topic, options = {}) =>
      fleet.client.consumer<string, string>({
        group: `of-${topic}`,
        topic,
        from: 'earliest',
        key: codec.string,
        value: codec.string,
        ...options,
      }),
  };
}
