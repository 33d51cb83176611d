/** Watches the connections of group members and queue workers, and reports dropped ones to their coordinators. */
import { create, type DescMethod, toBinary } from '@bufbuild/protobuf';
import { SuspicionService } from '@fleetmq/gen/broker/suspicion';
import { DropWatch } from '@fleetmq/rpc';
import { ownCallValues } from '@fleetmq/security/gate';
import type { Random } from '@fleetmq/shared';
import { callCoordinator } from './coordinator-calls.ts';
import type { Upstreams } from './upstreams.ts';

interface SuspicionDeps {
  readonly upstreams: Upstreams;
  readonly random: Random;
}

/** A later report would be stale. */
const reportTimeoutMs = 2_000;
const { suspectMember, suspectWorker } = SuspicionService.method;

export function watchMembers(deps: SuspicionDeps): DropWatch {
  return watch(deps, suspectMember, (groupId, memberId) => ({ groupId, memberId }));
}

export function watchWorkers(deps: SuspicionDeps): DropWatch {
  return watch(deps, suspectWorker, (queue, workerId) => ({ queue, workerId }));
}

function watch(
  { upstreams, random }: SuspicionDeps,
  method: DescMethod,
  requestOf: (scope: string, id: string) => Record<string, string>,
): DropWatch {
  const report = (scope: string, id: string): Promise<Uint8Array> => {
    const request = toBinary(method.input, create(method.input, requestOf(scope, id)));
    const values = ownCallValues();
    const context = {
      signal: new AbortController().signal,
      deadlineMs: reportTimeoutMs,
      header: () => undefined,
      values,
    };
    return callCoordinator(upstreams, method, request, context, random);
  };
  return new DropWatch({ clock: upstreams.clock, timers: upstreams.timers, report });
}
