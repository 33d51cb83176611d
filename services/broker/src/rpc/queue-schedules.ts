/** The calls of QueueService that manage schedules. */

import type { ServiceImpl } from '@connectrpc/connect';
import type { QueueService } from '@fleetmq/gen/client/queue';
import { compareText } from '@fleetmq/metadata';
import type { QueueRunner } from '../shell/queues/queue-runner.ts';
import { scheduleFromProto, scheduleToProto } from '../wire/queue-schedules.ts';
import type { RpcContext } from './context.ts';

type ScheduleCalls = Pick<ServiceImpl<typeof QueueService>, 'setSchedule' | 'listSchedules' | 'deleteSchedule'>;

export function scheduleCalls({ queues, listener }: RpcContext): ScheduleCalls {
  const committed = async <Response>(name: string, decide: (runner: QueueRunner) => Response): Promise<Response> => {
    const runner = await queues.runnerOf(name, listener);
    const response = decide(runner);
    runner.scheduler.wake();
    await runner.commit();
    return response;
  };
  return {
    setSchedule: ({ queue, schedule }) =>
      committed(queue, (runner) => {
        return {
          schedule: scheduleToProto(runner.queue.timetable.set(scheduleFromProto(schedule), runner.moment().wallMs)),
        };
      }),
    listSchedules: ({ queue }) =>
      committed(queue, (runner) => {
        const schedules = runner.queue.timetable.list().sort((left, right) => compareText(left.id, right.id));
        return {
          schedules: schedules.map((each) => scheduleToProto(each, runner.scheduler.problemOf(each.id))),
        };
      }),
    deleteSchedule: ({ queue, id }) => committed(queue, (runner) => ({ deleted: runner.queue.timetable.remove(id) })),
  };
}
