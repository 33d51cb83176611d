/** The shape of a row, and the fixtures and observations that several tables share. */
import { committedValues, recordsWith } from '../../testing/stubs.ts';
import type { Cluster } from './cluster.ts';

/** One run of a row, on resources of its own. */
export interface Trial {
  readonly request: object;
  /** Makes the call. Default: the row's method at the shared gateway. */
  readonly send?: (request: object) => Promise<object>;
  /** Observes what the call changes. It is absent only if the call leaves nothing to observe. */
  readonly state?: () => Promise<unknown>;
  /** Continues with the response, as its caller would. */
  readonly resume?: (response: object) => Promise<unknown>;
  readonly cleanUp?: () => Promise<unknown>;
}

export interface Row {
  /** `Service.Method`. */
  readonly method: string;
  readonly variant?: string;
  /** The calls that the gateway makes for it, each of which loses a response in one run. Default: the same method. */
  readonly upstream?: readonly string[];
  /** The field without which a caller's retry is not safe. The row's request has it. */
  readonly needs?: string;
  /** No field makes a caller's retry safe. */
  readonly isUnsafe?: true;
  /** A retry is safe, but the gateway leaves it to the caller, which may have to choose another broker. */
  readonly isLossReported?: true;
  /** A caller's retry fails with this error, which means that the first attempt has succeeded. */
  readonly doneCode?: string;
  /** The fields of the response that are not compared, because they describe only the last attempt or vary between runs. */
  readonly varying?: readonly string[];
  /** `name` is new in each run, and names its topic, group or user. */
  readonly prepare: (cluster: Cluster, name: string) => Promise<Trial> | Trial;
}

export function partitionOf(topic: string): { topic: string; partition: number } {
  return { topic, partition: 0 };
}

/** Creates a topic or queue with one partition on broker 1, whose records have their value as their key. */
export async function createTopic(rpc, name: string, values: readonly string[] = [], config = {}): Promise<void> {
  await rpc.CreateTopic({ name, assignments: [{ replicas: [1] }], config });
  if (values.length > 0) await rpc.Publish({ topic: name, messages: values.map((text) => ({ key: text, text })) });
}

export function valuesOf(rpc, topic: string): Promise<string[]> {
  return committedValues(rpc, partitionOf(topic));
}

export function writeOf(topic: string, value: string): object {
  return { topicPartition: partitionOf(topic), records: recordsWith([value]), acks: 'ACK_ALL' };
}

export async function offsetsOf(rpc, groupId: string): Promise<number[]> {
  const { offsets } = await rpc.FetchOffsets({ groupId });
  return offsets.map(({ offset }) => offset);
}

/** Returns the number of partitions that each member has. */
export async function membersOf(rpc, groupId: string): Promise<number[]> {
  const { members } = await rpc.DescribeGroup({ groupId });
  return members.map(({ assignment }) => assignment.length);
}
