import { type Guarded, GuardedButton } from './guarded-button.tsx';

/** The console's icons, each one stroked path on a 20 by 20 grid. */
const paths = {
  overview: 'M2 10.5h3.5l2.5-6.5 4 12 2.5-5.5h3.5',
  topics: 'M10 2.5l7.5 4-7.5 4-7.5-4zM2.5 10l7.5 4 7.5-4M2.5 13.5l7.5 4 7.5-4',
  groups:
    'M7.5 9a2.75 2.75 0 100-5.5 2.75 2.75 0 000 5.5zM2 16.5a5.5 4.5 0 0111 0M13 3.8a2.75 2.75 0 010 5M15 12.4c1.8.7 3 2.2 3 4.1',
  queues: 'M2.5 5l1.5 1.5 2.5-3M9.5 5h8M3.5 10h2M9.5 10h8M3.5 15h2M9.5 15h8',
  transactions: 'M3 6.5h13.5M13.5 3.5l3 3-3 3M17 13.5H3.5M6.5 10.5l-3 3 3 3',
  access: 'M10 2.5l6.5 2.3v5c0 3.7-2.6 6.4-6.5 7.7-3.9-1.3-6.5-4-6.5-7.7v-5zM7.5 10l1.8 1.8 3.3-3.5',
  manual: 'M10 5.5C8 4 5.5 3.7 2.5 4v11.5c3-.3 5.5 0 7.5 1.5 2-1.5 4.5-1.8 7.5-1.5V4c-3-.3-5.5 0-7.5 1.5zV17',
  sun: 'M10 13a3 3 0 100-6 3 3 0 000 6zM10 2v2M10 16v2M2 10h2M16 10h2M4.3 4.3l1.4 1.4M14.3 14.3l1.4 1.4M4.3 15.7l1.4-1.4M14.3 5.7l1.4-1.4',
  moon: 'M16.8 11.7A7 7 0 018.3 3.2a7 7 0 108.5 8.5z',
  logout: 'M8 3.5H4.5a1 1 0 00-1 1v11a1 1 0 001 1H8M13 6.5l3.5 3.5-3.5 3.5M16.5 10H8',
  close: 'M5 5l10 10M15 5L5 15',
  up: 'M5 12.5l5-5 5 5',
  down: 'M5 7.5l5 5 5-5',
  back: 'M7 4.5l-3.5 3.5 3.5 3.5M3.5 8H12a4 4 0 010 8H9',
  plus: 'M10 4v12M4 10h12',
  play: 'M6 4l10 6-10 6z',
  pause: 'M7 4.5v11M13 4.5v11',
  download: 'M10 3v10M6 9l4 4 4-4M4 16.5h12',
  upload: 'M10 13V3M6 7l4-4 4 4M4 16.5h12',
  trash: 'M3.5 5.5h13M8 5.5V3.5h4v2M5 5.5l.7 11h8.6l.7-11M8.5 9v4.5M11.5 9v4.5',
  edit: 'M3.5 16.5l.7-3.7 9.3-9.3 3 3-9.3 9.3zM11.5 5.5l3 3',
  copy: 'M7 7h9.5v9.5H7zM13 7V3.5H3.5V13H7',
  check: 'M4.5 10.5l3.5 3.5 7.5-8',
  alert: 'M10 3l8 14H2zM10 8.5v3.5M10 14.5v.01',
  lock: 'M4.5 9h11v8h-11zM7 9V6a3 3 0 016 0v3',
  inbox: 'M2.5 11l2.5-7h10l2.5 7v5h-15zM2.5 11h4.5l1 2h4l1-2h4.5',
};

export type IconName = keyof typeof paths;

export function Icon({ name }: { name: IconName }) {
  return (
    <svg class="icon" viewBox="0 0 20 20" aria-hidden="true">
      <path d={paths[name]} />
    </svg>
  );
}

interface IconButtonProps extends Guarded {
  readonly icon: IconName;
  readonly label: string;
  readonly onClick: () => void;
}

export function IconButton({ icon, label, ...rest }: IconButtonProps) {
  return (
    <GuardedButton class="icon-button" aria-label={label} title={label} {...rest}>
      <Icon name={icon} />
    </GuardedButton>
  );
}
