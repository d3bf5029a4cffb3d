/** Runs each kind of Kafka with the timing that `test-functions.system.test.ts` leaves out. */
import { describeTestFunctions } from './test-functions.ts';

describeTestFunctions('a broker', { worstCase: true });
describeTestFunctions('a cluster in this process');
describeTestFunctions('a cluster of processes', { worstCase: true });
describeTestFunctions('another Kafka');
