export { formatSummary } from '../trial/report.ts';
export { missingRequirement } from './requirements.ts';
export { runPower } from './run.ts';
