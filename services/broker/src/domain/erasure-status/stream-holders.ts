/** Decides whether a stream topic may have output that erasing its jobs has not removed. Somebody must act on each of these holders. */
import { type Holder, undated } from './holder.ts';

export interface StreamEvidence {
  readonly name: string;
  readonly isErasable: boolean;
  /** The key prefix of a job with chunks that an erasure may have missed. */
  readonly strayJob: string | undefined;
}

export const unsurveyedStreams: Holder = undated(
  'stream',
  'The brokers have not yet searched all stream topics for the output of jobs. Ask again. That needs a leader for each partition.',
);

export function streamHolders({ name, isErasable, strayJob }: StreamEvidence): Holder[] {
  if (!isErasable) {
    const text = `The topic ${name} has the output of jobs, and is not erasable. Set erasable=true on it, and erase again.`;
    return [undated('stream', text)];
  }
  if (strayJob === undefined) return [];
  const text = `The topic ${name} has chunks that do not name their job's key, or that were written after their job was erased, such as those with the key prefix ${strayJob}.`;
  const advice = `Erase again. If they stay, erase them in ${name} with --key-prefix, or wait until retention has deleted them and then erase again.`;
  return [undated('stream', `${text} ${advice}`)];
}
