/** What the parts of a `QueueRunner` may use of it. */
import type { Queue, QueueMoment } from '@fleetmq/coordinator';
import type { TopicImage } from '@fleetmq/metadata';
import type { BacklogIds } from './backlog-ids.ts';
import type { JobReader } from './job-reader.ts';

export interface RunningQueue {
  readonly queue: Queue;
  readonly topic: TopicImage;
  readonly readers: readonly JobReader[];
  readonly backlogIds: BacklogIds;
  moment(): QueueMoment;
  commit(): Promise<void>;
}
