/**
 * Runs the commands of transaction transcripts. Producer IDs are issued as 1, 2 and so on. A producer is written as
 * `id:producer/epoch`.
 *
 *     init orders [timeout=ms] [known=1/0] [incarnation=a]
 *     enlist orders:1/0 [partitions=(a-0,b-1)] [groups=(g)]
 *     commit orders:1/0
 *     abort orders:1/0
 *     finish orders epoch=0     notes that every participant has received the outcome
 *     force-abort orders
 *     wait 1000                 advances the clock by 1000 ms and aborts transactions that have timed out
 *     settle                    stores the state of finished producers
 *     move                      fails over to another coordinator
 *     state
 */
import { isDomainError } from '@fleetmq/shared';
import type { Command } from '@fleetmq/shared/transcript';
import type { NextIdentity, TransactionCaller } from '../requests.ts';
import { storedTransactions } from './stored.ts';

const waits = 'ask again when it has ended';

export class TransactionTranscript {
  readonly #stored = storedTransactions({ timeoutMs: 10_000, timeoutMaxMs: 60_000, producersMax: 3, partitionsMax: 4 });
  #producers = 0n;
  #nowMs = 0;

  run(command: Command): string {
    try {
      return this.#run(command);
    } catch (error) {
      if (!isDomainError(error)) throw error;
      return `${error.code}: ${error.message}`;
    }
  }

  #run({ name, args }: Command): string {
    const first = args.find(({ values }) => values.length === 0)?.key ?? '';
    const option = (key: string): readonly string[] => args.find((arg) => arg.key === key)?.values ?? [];
    const stored = this.#stored;
    const { live } = stored;
    switch (name) {
      case 'init': {
        const { producerId, producerEpoch } = callerOf(`:${option('known')[0] ?? '0/0'}`);
        const timeoutMs = Number(option('timeout')[0] ?? 0);
        const [incarnationId = ''] = option('incarnation');
        const request = { transactionalId: first, producerId, producerEpoch, timeoutMs, incarnationId };
        return formatNext(stored.carryOut(live.init({ ...request, newProducerId: ++this.#producers })));
      }
      case 'enlist': {
        const partitions = option('partitions').map((text) => {
          const at = text.lastIndexOf('-');
          return { topic: text.slice(0, at), topicId: text.slice(0, at), partition: Number(text.slice(at + 1)) };
        });
        const isEnlisted = stored.carryOut(live.enlist({ ...callerOf(first), partitions, groups: option('groups') }));
        return isEnlisted ? 'ok' : waits;
      }
      case 'commit':
      case 'abort':
        return formatNext(stored.carryOut(live.end({ ...callerOf(first), isCommit: name === 'commit' })));
      case 'finish': {
        live.finish({ transactionalId: first, producerEpoch: Number(option('epoch')[0]) });
        return 'ok';
      }
      case 'settle':
        for (const decision of live.settle()) stored.carryOut(decision);
        return 'ok';
      case 'force-abort':
        return stored.carryOut(live.forceAbort(first)) ? 'aborted' : 'nothing is open';
      case 'wait':
        return this.#wait(Number(first));
      case 'move':
        stored.moveOn();
        return 'ok';
      case 'state':
        return this.#state();
      default:
        throw new Error(`there is no command ${name}`);
    }
  }

  #wait(ms: number): string {
    const untilMs = this.#nowMs + ms;
    const expired: string[] = [];
    // Check once a second, as a node does, so that timeouts start on time.
    while (this.#nowMs < untilMs) {
      this.#nowMs = Math.min(untilMs, this.#nowMs + 1_000);
      for (const decision of this.#stored.live.expire({ nowMs: this.#nowMs })) {
        expired.push(this.#stored.carryOut(decision));
      }
    }
    return expired.length === 0 ? 'ok' : `expired: ${expired.join(' ')}`;
  }

  #state(): string {
    const { live } = this.#stored;
    const lines = [...live.producers.keys()].map((transactionalId) => {
      const { producerId, producerEpoch, phase, partitions, groups, ended } = live.producerOf(transactionalId);
      const before = ended === undefined ? '' : `, epoch ${ended.producerEpoch} ${ended.outcome}`;
      const enlisted = [...partitions.keys(), ...groups].join(' ');
      return `${transactionalId}:${producerId}/${producerEpoch} ${phase} [${enlisted}]${before}`;
    });
    return lines.length === 0 ? 'nobody' : lines.join('\n');
  }
}

function callerOf(text: string): TransactionCaller {
  const [, transactionalId = '', producerId = '0', producerEpoch] = /^(.*):(\d+)\/(\d+)$/.exec(text) ?? [];
  return { transactionalId, producerId: BigInt(producerId), producerEpoch: Number(producerEpoch) };
}

function formatNext(next: NextIdentity): string {
  return next === undefined ? waits : `next ${next.producerId}/${next.producerEpoch}`;
}
