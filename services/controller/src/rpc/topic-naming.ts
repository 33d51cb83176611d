/**
 * Decides who may name a second topic in a topic's settings. Workers write to a queue's stream topic with their own permissions, so
 * whoever chooses it must be able to write to that topic, or to manage it.
 */

import type { CallValues } from '@fleetmq/security/gate';
import { rightsOf } from '@fleetmq/security/gate';
import { DomainError } from '@fleetmq/shared';
import type { TopicNaming } from '../domain/planning/plan.ts';

export function topicNamingOf(call: CallValues): TopicNaming {
  const rights = rightsOf(call);
  return {
    authorizeStreamTopic(name: string): void {
      if (rights.allows('CREATE', 'topic', name) || rights.allows('ALTER', 'topic', name)) return;
      const cause = rights.denial('WRITE', 'topic', name);
      if (cause === undefined) return;
      const text = `queue.stream.topic = "${name}" needs WRITE, CREATE or ALTER on that topic: ${cause.message}`;
      throw new DomainError(cause.code, text, { cause });
    },
  };
}
