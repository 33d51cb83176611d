import type { queueStateOf } from '@fleetmq/client/formats';
import type { JobState } from '@fleetmq/client/web';
import { Badge, type Tone } from '../ui/layout.tsx';

type State = JobState | ReturnType<typeof queueStateOf>;

const tones: Readonly<Record<State, Tone>> = {
  active: 'good',
  paused: 'warning',
  'held up': 'danger',
  unavailable: 'danger',
  waiting: 'neutral',
  delayed: 'warning',
  running: 'good',
  dead: 'danger',
};

/** The state of a queue or a job. */
export function StateBadge({ state }: { state: State }) {
  return <Badge tone={tones[state]}>{state.charAt(0).toUpperCase() + state.slice(1)}</Badge>;
}
