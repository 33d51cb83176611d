import { escapeText } from '@fleetmq/client/formats';

/** A number from 0 to 100 is shown as a bar, and any other value as JSON text. */
export function JobProgress({ progress }: { progress: unknown }) {
  if (typeof progress !== 'number' || progress < 0 || progress > 100) {
    return <span class="mono">{escapeText(JSON.stringify(progress))}</span>;
  }
  return (
    <span class="job-progress">
      <progress aria-label="Progress" value={progress} max={100} />
      {Math.floor(progress)}%
    </span>
  );
}
