/** A project whose `blumfeld.json` a test edits, and a view of its Kafka through kafkajs and HTTP. */
import { expect } from 'chai';
import kafkajs from 'kafkajs';
import { runCommand } from './child-broker.ts';
import { client } from './kafkajs.ts';
import { useProjectFolder } from './project-folder.ts';

export const avroRecord = (name: string, fields: Record<string, unknown>) =>
  JSON.stringify({
    type: 'record',
    name,
    fields: Object.entries(fields).map(([field, type]) =>
      Array.isArray(type) ? { name: field, type, default: null } : { name: field, type },
    ),
  });

/** Call it in a `describe`. */
export function useEditedProject() {
  const { at, read, write } = useProjectFolder();

  /** Checks the exit code. `lines` has the standard error. */
  async function run(line: string, expectedCode = 0) {
    const { code, stdout, stderr } = await runCommand(line.split(' '), { TMPDIR: at('') }, at('')).ended;
    expect(code, `${line}: ${stdout}${stderr}`).to.equal(expectedCode);
    return { stdout, stderr, lines: stderr.split('\n').flatMap((text) => text.replace(/^blumfeld: /, '') || []) };
  }

  const edit = (content: object) => write('blumfeld.json', JSON.stringify({ port: 0, ...content }));

  async function start(content: object, flags = '') {
    edit(content);
    const ended = await run(`start -d ${flags}`.trim());
    return { ...ended, ...readAddresses(ended.stdout) };
  }

  return { at, read, write, run, edit, start };
}

export const readAddresses = (readyLine: string) => ({
  servers: /ready on (\S+),/.exec(readyLine)?.[1] ?? '',
  registry: /schema registry on ([^\s;]+)/.exec(readyLine)?.[1],
  control: /control at (\S+)/.exec(readyLine)?.[1] ?? '',
  runningPid: /already runs as process (\d+)/.exec(readyLine)?.[1],
});

/** The effective configs and the number of partitions of each topic that is not internal. */
export async function describeTopics(servers: string): Promise<Record<string, Record<string, string>>> {
  const admin = client(...servers.split(',')).admin();
  await admin.connect();
  try {
    const topics = (await admin.fetchTopicMetadata()).topics.filter(({ name }) => !name.startsWith('_'));
    const resources = topics.map(({ name }) => ({ type: kafkajs.ConfigResourceTypes.TOPIC, name }));
    const described = topics.length === 0 ? [] : (await admin.describeConfigs({ resources, includeSynonyms: false })).resources;

    return Object.fromEntries(
      topics.map(({ name, partitions }) => {
        const entries = described.find(({ resourceName }) => resourceName === name)?.configEntries ?? [];
        const configs = Object.fromEntries(entries.map(({ configName, configValue }) => [configName, configValue]));
        return [name, { ...configs, partitions: `${partitions.length}` }];
      }),
    );
  } finally {
    await admin.disconnect();
  }
}

export async function fetchLatestSchema(registry: string | undefined, subject: string) {
  const response = await fetch(`${registry}/subjects/${subject}/versions/latest`);
  return (await response.json()) as { schema: string; version: number; references?: { subject: string; version: number }[] };
}
