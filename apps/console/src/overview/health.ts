import type { Condition } from '@fleetmq/client/web';
import { plural } from '../format.ts';

export interface Health {
  readonly tone: 'good' | 'warning' | 'danger';
  readonly sentence: string;
}

/**
 * Sums up the conditions, which are undefined if the cluster has stopped responding. Only a user who may describe the
 * cluster learns of every error.
 */
export function healthOfConditions(conditions: readonly Condition[] | undefined, seesCluster = true): Health {
  if (conditions === undefined)
    return { tone: 'danger', sentence: 'The cluster is not responding, so its health is unknown.' };
  if (conditions.length === 0)
    return {
      tone: 'good',
      sentence: 'The cluster is healthy: every node is up and every partition is fully replicated.',
    };
  const errors = conditions.filter(({ severity }) => severity === 'error').length;
  const counts = [
    ...(errors > 0 ? [plural(errors, 'error')] : []),
    ...(conditions.length > errors ? [plural(conditions.length - errors, 'warning')] : []),
  ].join(' and ');
  const tone = errors > 0 ? 'danger' : 'warning';
  if (!seesCluster) return { tone, sentence: `The resources that you may see have ${counts}.` };
  const isHealthy = !conditions.some(({ unhealthy }) => unhealthy);
  return {
    tone,
    sentence: isHealthy ? `The cluster is healthy, with ${counts}.` : `The cluster needs attention: it has ${counts}.`,
  };
}

export function asSentence(text: string): string {
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}${text.endsWith('.') ? '' : '.'}`;
}
