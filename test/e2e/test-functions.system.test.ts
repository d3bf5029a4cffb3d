/**
 * Runs each kind of Kafka with one timing, and `test-functions.long.test.ts` runs it with the other. With BLUMFELD_KAFKA, it runs
 * only on that Kafka. THOROUGH raises the number of random rounds.
 */
import { describeTestFunctions } from './test-functions.ts';

if (process.env['BLUMFELD_KAFKA']) {
  describeTestFunctions('the Kafka of BLUMFELD_KAFKA');
} else {
  describeTestFunctions('a broker');
  describeTestFunctions('a cluster in this process', { worstCase: true });
  describeTestFunctions('a cluster of processes');
  describeTestFunctions('another Kafka', { worstCase: true });
}
