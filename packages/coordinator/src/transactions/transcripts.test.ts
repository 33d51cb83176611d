/** Runs the transcripts of testdata/transactions, as ../transcripts.test.ts does. */
import { runTranscripts } from '../testing/transcripts.ts';
import { TransactionTranscript } from './testing/transcript-runner.ts';

runTranscripts('transactions', () => new TransactionTranscript());
