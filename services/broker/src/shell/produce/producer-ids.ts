/**
 * Hands out producer IDs from blocks that the controllers allocate. The next block is requested only when the current
 * one is used up, with one request in flight at most. The rest of a block is discarded when the process ends, so no ID
 * is ever issued twice.
 */
import { ControllerBrokerService } from '@fleetmq/gen/controller/cluster';
import { apiVersion } from '@fleetmq/metadata';
import type { ControllerCalls } from '@fleetmq/metadata/link';
import { assertOk } from '../assert-ok.ts';

export interface ProducerIdsOptions {
  readonly localId: number;
  readonly calls: ControllerCalls;
  readonly brokerEpoch: () => number;
  /** The number of IDs in one block. Default 1,000. */
  readonly blockSize: number;
}

const callTimeoutMs = 10_000;

export class ProducerIds {
  readonly #options: ProducerIdsOptions;
  #next = 0n;
  #end = 0n;
  #asking: Promise<void> | undefined;

  constructor(options: ProducerIdsOptions) {
    this.#options = options;
  }

  /** Returns a unique ID. Rejects with NOT_AVAILABLE or TIMEOUT if the controllers do not allocate a block. */
  async next(): Promise<bigint> {
    while (this.#next >= this.#end) {
      this.#asking ??= this.#ask().finally(() => {
        this.#asking = undefined;
      });
      await this.#asking;
    }
    return this.#next++;
  }

  async #ask(): Promise<void> {
    const { calls, localId, brokerEpoch, blockSize } = this.#options;
    // A retry wastes at most one block.
    const answer = await calls.unary(
      ControllerBrokerService.method.allocateProducerIds,
      { version: apiVersion, brokerId: localId, brokerEpoch: BigInt(brokerEpoch()), count: blockSize },
      { timeoutMs: callTimeoutMs, idempotent: true },
    );
    assertOk(answer);
    this.#next = answer.firstProducerId;
    this.#end = answer.firstProducerId + BigInt(answer.count);
  }
}
