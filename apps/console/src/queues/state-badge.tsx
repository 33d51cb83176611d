import type { AnyJob, queueStateOf } from '@fleetmq/client/formats';
import { Badge, type Tone } from '../ui/layout.tsx';

type State = AnyJob['state'] | 'failing' | ReturnType<typeof queueStateOf>;

const tones: Readonly<Record<State, Tone>> = {
  active: 'good',
  paused: 'warning',
  'on hold': 'warning',
  'rate limited': 'warning',
  'held up': 'danger',
  unavailable: 'danger',
  waiting: 'neutral',
  delayed: 'warning',
  running: 'good',
  dead: 'danger',
  completed: 'good',
  cancelled: 'neutral',
  failing: 'danger',
};

/** The state of a queue, a job or a schedule. */
export function StateBadge({ state }: { state: State }) {
  return <Badge tone={tones[state]}>{state.charAt(0).toUpperCase() + state.slice(1)}</Badge>;
}
