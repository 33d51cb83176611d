/** The appends that a member has been sent and has not acknowledged. While the window is full, the leader sends it no more entries. */
import { assert, type LogIndex } from '@fleetmq/shared';
import type { RaftConfig } from '../options.ts';

export type WindowLimits = Pick<RaftConfig, 'maxInflightMsgs' | 'maxInflightBytes'>;

interface SentAppend {
  readonly lastIndex: LogIndex;
  readonly payloadBytes: number;
}

export class SendWindow {
  readonly #limits: WindowLimits;
  #appends: SentAppend[] = [];

  constructor(limits: WindowLimits) {
    this.#limits = limits;
  }

  get isFull(): boolean {
    const bytes = this.#appends.reduce((total, { payloadBytes }) => total + payloadBytes, 0);
    return this.#appends.length >= this.#limits.maxInflightMsgs || bytes >= this.#limits.maxInflightBytes;
  }

  sent(append: SentAppend): void {
    assert(!this.isFull, 'a member gets no entries while its window is full');
    this.#appends.push(append);
  }

  /** An acknowledgment covers the whole log up to its index, so it also stands for earlier ones that were lost. */
  acknowledged(index: LogIndex): void {
    this.#appends = this.#appends.filter(({ lastIndex }) => lastIndex > index);
  }
}
