/** Observes the group, its input and its output from outside. */
import { type Client, codec } from '@fleetmq/client';
import { isDomainError } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import type { Findings } from '../findings.ts';
import { machineMs } from './diary.ts';
import { group, outputTopic } from './names.ts';

export class GroupObserver {
  readonly #client: Client;
  readonly #partitions: number;
  readonly #findings: Findings;

  constructor(client: Client, partitions: number, findings: Findings) {
    this.#client = client;
    this.#partitions = partitions;
    this.#findings = findings;
  }

  /** Waits until the group is stable with exactly these members. Returns the elapsed time in ms. */
  async untilAtRest(names: () => readonly string[], withinMs: number): Promise<number> {
    const fromMs = machineMs();
    await this.#until(withinMs, async () => {
      const { group: summary, members } = await this.#client.admin.groups.describe(group);
      const present = members.map(({ clientId }) => clientId).sort();
      const expected = names().toSorted();
      const isAtRest = summary.state === 'stable' && present.join() === expected.join();
      return isAtRest
        ? undefined
        : `the group is ${summary.state} with ${present.join(', ')}, not ${expected.join(', ')}`;
    });
    return machineMs() - fromMs;
  }

  /** Waits until the group has committed these end offsets. */
  async untilCommitted(ends: readonly number[], withinMs: number): Promise<void> {
    await this.#until(withinMs, async () => {
      const committed = await this.committed();
      const behind = ends.flatMap((end, partition) => (committed[partition] === end ? [] : [partition]));
      return behind.length === 0 ? undefined : `partitions ${behind.join(', ')} have not been read to the end`;
    });
  }

  /** Returns the committed offset of each partition, or 0 if it has none. */
  async committed(): Promise<readonly number[]> {
    const committed = Array.from({ length: this.#partitions }, () => 0);
    for (const { topicPartition, committedOffset } of (await this.#client.admin.groups.describe(group)).lags) {
      committed[topicPartition?.partition ?? 0] = Number(committedOffset);
    }
    return committed;
  }

  /** Returns the committed output values, by input partition. */
  async output(): Promise<readonly (readonly string[])[]> {
    const output: string[][] = Array.from({ length: this.#partitions }, () => []);
    const consumer = this.#client.consumer({
      topic: outputTopic,
      from: 'earliest',
      until: 'end',
      key: codec.string,
      value: codec.string,
    });
    for await (const { key, value } of consumer) output[Number(key)]?.push(value ?? '');
    return output;
  }

  /** Polls `whatIsMissing` until it returns undefined. A timeout is recorded as a finding. */
  async #until(withinMs: number, whatIsMissing: () => Promise<string | undefined>): Promise<void> {
    let missing: string | undefined;
    const look = async (): Promise<boolean> => {
      try {
        missing = await whatIsMissing();
      } catch (error) {
        if (!isDomainError(error)) throw error;
        missing = error.message;
      }
      return missing === undefined;
    };
    try {
      await waitFor(() => missing ?? '', look, { timeoutMs: withinMs, intervalMs: 10 });
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.#findings.add(error.message);
    }
  }
}
