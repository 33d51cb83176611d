/** What the parts of a `QueueRunner` may use of it. */

import type { QueueCoordinator, QueueMoment, QueueRecord, SafeQueue } from '@fleetmq/coordinator';
import type { TopicImage } from '@fleetmq/metadata';
import type { CoordinatorHost } from '../coordinators/coordinator-host.ts';
import type { BacklogIds } from './backlog-ids.ts';
import type { JobReader } from './job-reader.ts';
import type { Pager } from './pager.ts';

export interface RunningQueue {
  readonly host: CoordinatorHost<QueueCoordinator, QueueRecord>;
  readonly queue: SafeQueue;
  readonly topic: TopicImage;
  readonly readers: readonly JobReader[];
  readonly backlogIds: BacklogIds;
  readonly pager: Pager;
  /** How long a finished job may stay on the disks. */
  readonly removalLagMs: number;
  moment(): QueueMoment;
  wake(): void;
  commit(): Promise<void>;
}
