/** Runs the transcripts of testdata. */
import { TranscriptRunner } from '../testing/transcript-runner.ts';
import { runTranscripts } from '../testing/transcripts.ts';

runTranscripts('.', () => new TranscriptRunner());
