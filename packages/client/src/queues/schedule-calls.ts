/** Sets, lists and deletes the schedules of one queue. `Queue` documents these calls. */

import type { JobSchedule } from '@fleetmq/gen/client/queue';
import type { QueueCall } from '../admin/queue-calls.ts';
import type { Serdes } from '../consumer/record.ts';
import { type CallBounds, checkBounds, checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { toHeaders } from '../producer/record-fields.ts';
import type { ResultDeps } from './result-waiter.ts';
import { checkFor, runHeadersOf, runRules } from './run-options.ts';
import {
  type ScheduleDescription,
  type ScheduleOptions,
  type ScheduleTiming,
  scheduleOf,
  scheduleSettings,
  toWireTiming,
} from './schedules.ts';

export class ScheduleCalls<Key, Value> {
  readonly #name: string;
  readonly #serdes: Serdes<Key, Value>;
  readonly #deps: ResultDeps;
  readonly #call: QueueCall;

  constructor(name: string, serdes: Serdes<Key, Value>, deps: ResultDeps, call: QueueCall) {
    this.#name = name;
    this.#serdes = serdes;
    this.#deps = deps;
    this.#call = call;
  }

  async set(
    id: string,
    timing: ScheduleTiming,
    value: Uint8Array,
    options: ScheduleOptions<Key>,
  ): Promise<ScheduleDescription<Key, Value>> {
    const rules = { key: is.anything, headers: is.anything, skipIfPending: is.boolean, ...runRules };
    const checked = checkCall('schedule()', options, rules, scheduleSettings);
    const { skipIfPending = false } = checked;
    const runHeaders = runHeadersOf(checked);
    const record = {
      ...(checked.key !== undefined && { key: this.#serdes.key.encode(checked.key as Key) }),
      value,
      headers: [...toHeaders(checked.headers ?? []), ...runHeaders],
    };
    const wanted = { id, ...toWireTiming(timing), record, skipIfPending };
    if (skipIfPending || runHeaders.length > 0) {
      const { metadata } = this.#deps;
      const queue = await metadata.refresh(this.#name, checked);
      const refusal = queue.cleanupPolicy === 'queue' ? checkFor(checked)(queue) : undefined;
      if (refusal !== undefined) throw refusal;
    }
    const { schedule } = await this.#call('setSchedule', { schedule: wanted }, checked);
    return scheduleOf(schedule as JobSchedule, this.#serdes);
  }

  async list(options: CallBounds): Promise<ScheduleDescription<Key, Value>[]> {
    const { schedules } = await this.#call('listSchedules', {}, checkBounds('schedules()', options));
    return schedules.map((schedule) => scheduleOf(schedule, this.#serdes));
  }

  async delete(id: string, options: CallBounds): Promise<boolean> {
    return (await this.#call('deleteSchedule', { id }, checkBounds('unschedule()', options))).deleted;
  }
}
