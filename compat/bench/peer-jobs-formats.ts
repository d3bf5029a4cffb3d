/** The rows for records with schemas, for `--filter` and for masks. The sample `visits` is the control. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Broker } from '../../src/library/broker.ts';
import { createJsonLines, FORMAT_SAMPLES, type FormatSample, SCHEMA_TYPES, type SchemaType } from './format-samples.ts';
import type { PeerBench, PeerJob } from './peer-job.ts';

const FORMATS = {
  JSON: { name: 'JSON Schema', library: 'ajv', file: 'schema.json' },
  AVRO: { name: 'Avro', library: 'avsc', file: 'schema.avsc' },
  PROTOBUF: { name: 'Protobuf', library: 'protobufjs', file: 'schema.proto' },
};
const LIBRARY_COMMAND = `node "${join(import.meta.dirname, 'format-library-command.js')}"`;
const KCAT_CONSUME = 'kcat -C -b "$KAFKA_BOOTSTRAP_SERVERS" -t records -e -q';
const CPU_OF_RECORDS = { figure: 'CPU, ms', unit: 'records' };

/** Writes the file `input`, and creates the topic `records`, with a schema if `type` is given. */
async function prepareInput(bench: PeerBench, sample: FormatSample, size: number, type?: SchemaType): Promise<void> {
  writeFileSync(join(bench.folder, 'input'), `${createJsonLines(sample, size).join('\n')}\n`);
  await bench.run('blumfeld topic create records; blumfeld topic create plain');
  if (type === undefined) return;

  writeFileSync(join(bench.folder, FORMATS[type].file), sample.schemas[type]);
  await bench.run(`blumfeld schema register records-value ${FORMATS[type].file}`);
}

/** Both scripts must print equally many lines, or the figures would compare different work. */
async function prepareConsumers(bench: PeerBench, ours: string, peer: string) {
  await bench.run('blumfeld produce records < input');
  const ourCount = Number(await bench.run(`${ours} | wc -l`));
  const peerCount = Number(await bench.run(`${peer} | wc -l`));
  if (ourCount === 0 || ourCount !== peerCount) throw new Error(`${ours} prints ${ourCount} lines, and its peer ${peerCount}`);

  return { ours: () => bench.cpuMsOf(`${ours} > /dev/null`), peer: () => bench.cpuMsOf(`${peer} > /dev/null`) };
}

function listJobs(sampleName: string, sample: FormatSample, largeSize: number): PeerJob[] {
  const sizes = [1000, largeSize] as const;

  const produceJobs = SCHEMA_TYPES.map(
    (type): PeerJob => ({
      ...CPU_OF_RECORDS,
      name: `what ${FORMATS[type].name} adds to \`produce\`, ${sampleName}`,
      peer: FORMATS[type].library,
      sizes,
      aim: 2,
      async prepare(size, bench) {
        await prepareInput(bench, sample, size, type);
        return {
          ours: async () =>
            (await bench.cpuMsOf('blumfeld produce records < input')) - (await bench.cpuMsOf('blumfeld produce plain < input')),
          peer: async () => Number(await bench.run(`${LIBRARY_COMMAND} encode ${type} ${FORMATS[type].file} < input`)),
        };
      },
    }),
  );

  const consumeJobs = SCHEMA_TYPES.map((type): PeerJob => {
    const { name, library, file } = FORMATS[type];
    return {
      ...CPU_OF_RECORDS,
      name: `\`consume\` with ${name}, ${sampleName}`,
      peer: `kcat with ${type === 'JSON' ? '`JSON.parse`' : library}`,
      sizes,
      aim: 1,
      async prepare(size, bench) {
        await prepareInput(bench, sample, size, type);
        const peer = `${KCAT_CONSUME} -f '%R%s' | ${LIBRARY_COMMAND} decode ${type} ${file}`;
        return prepareConsumers(bench, 'blumfeld consume records', peer);
      },
    };
  });

  const filterJob: PeerJob = {
    ...CPU_OF_RECORDS,
    name: `\`consume --filter\`, ${sampleName}`,
    peer: 'kcat with jq',
    sizes,
    aim: 1,
    async prepare(size, bench) {
      await prepareInput(bench, sample, size);
      const ours = `blumfeld consume records --filter '${sample.filter}'`;
      return prepareConsumers(bench, ours, `${KCAT_CONSUME} | jq -c '${sample.jqFilter}'`);
    },
  };

  const maskJob: PeerJob = {
    ...CPU_OF_RECORDS,
    name: `\`copy --mask-all-except\`, ${sampleName}`,
    peer: 'a plain `copy`',
    sizes: [1000, largeSize / 10],
    aim: 5,
    async prepare(size, bench) {
      await prepareInput(bench, sample, size);
      await bench.run('blumfeld produce records < input');

      const measureCopy = async (flags: string): Promise<number> => {
        await using target = await Broker.start({ port: 0 });
        const clusters = `--from ${bench.servers} --bootstrap-server ${target.bootstrapServers}`;
        return await bench.cpuMsOf(`blumfeld copy ${clusters} --topic records --since beginning ${flags} > /dev/null`);
      };
      return { ours: () => measureCopy(`--mask-all-except ${sample.readableField}`), peer: () => measureCopy('') };
    },
  };

  return [...produceJobs, ...consumeJobs, filterJob, maskJob];
}

export const FORMAT_JOBS: readonly PeerJob[] = [
  ...listJobs('orders', FORMAT_SAMPLES.orders, 300_000),
  ...listJobs('tickets', FORMAT_SAMPLES.tickets, 100_000),
  ...listJobs('visits', FORMAT_SAMPLES.visits, 200_000),
];
