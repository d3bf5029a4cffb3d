/**
 * Runs the same tools against Apache Kafka and against Blumfeld. The exit codes and the output must be equal, except for accepted
 * differences.
 * `ONLY=share` selects the steps with this word in their titles.
 */
import { join } from 'node:path';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { Checks } from '../checks.ts';
import { startApacheKafka, startBlumfeld } from '../brokers.ts';
import { compareSteps } from './step-comparison.ts';
import { startToolServer } from './tool-server.ts';
import { SHARE_STEPS } from './share-steps.ts';
import { STEPS } from './tool-steps.ts';
import { jarsOf } from './java.ts';

async function compare(toolJars: string, brokerJars: string): Promise<Checks> {
  const checks = new Checks();
  const folder = temporaryFolder('beside');
  const kafkaFolder = join(folder, 'kafka');
  const blumfeldFolder = join(folder, 'blumfeld');
  const [kafka, blumfeld] = await Promise.all([
    startApacheKafka(kafkaFolder, brokerJars),
    startBlumfeld(blumfeldFolder, ['node.id=1', 'group.initial.rebalance.delay.ms=0']),
  ]);
  const tools = startToolServer(toolJars);
  const sides = {
    kafka: { address: kafka.address, folder: kafkaFolder },
    blumfeld: { address: blumfeld.address, folder: blumfeldFolder },
  };
  try {
    const steps = [...STEPS, ...SHARE_STEPS].filter(({ title }) => title.includes(process.env['ONLY'] ?? ''));
    await compareSteps(steps, { ...sides, tools, toolJars }, checks);
  } finally {
    await tools.stop();
    await Promise.all([kafka.stop(), blumfeld.stop()]);
    removeFolder(folder);
  }
  return checks;
}

(await compare(jarsOf('tools'), jarsOf('broker'))).end();
