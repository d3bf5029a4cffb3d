/** Lists the commands with their subcommands, and the flags that their parsers accept. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';

/** Prints the options that a command gives to Node's parser. The help text may omit a flag, or list one that is refused. */
const OBSERVER = `
  import util from 'node:util';
  const { parseArgs } = util;
  util.parseArgs = (config) => {
    process.stderr.write('options ' + JSON.stringify(config.options) + '\\n');
    return parseArgs(config);
  };`;

type Options = Record<string, { readonly type: string; readonly short?: string; readonly multiple?: boolean }>;

function blumfeld(...args: string[]): Promise<{ stdout: string; stderr: string }> {
  const observer = `data:text/javascript,${encodeURIComponent(OBSERVER)}`;
  return promisify(execFile)(process.execPath, ['--import', observer, 'build/bin/main.cjs', ...args]);
}

async function parsedFlags(command: string): Promise<string[]> {
  const { stderr } = await blumfeld(command, '--help');
  const tables = [...stderr.matchAll(/^options (.*)$/gm)].map(([, json = '']) => JSON.parse(json) as Options);
  return tables.flatMap(Object.entries<Options[string]>).flatMap(([name, { type, short, multiple }]) => {
    const flag = type === 'string' ? `--${name} VALUE` : `--${name}`;
    return [flag, ...(multiple === true ? [`${flag}, repeated`] : []), ...(short === undefined ? [] : [`-${short}`])];
  });
}

/** The completion offers no short flags. */
const shortStorageFlags = (): string[] =>
  readFileSync('src/cli/kafka-storage/format-options.ts', 'utf8').match(/(?<=^ {2}')-\w(?=': '--)/gm) ?? [];

export async function commandSurface(): Promise<string[]> {
  const { stdout } = await blumfeld('completion', 'bash');
  const lines = shortStorageFlags().map((word) => `kafka-storage ${word}`);
  for (const [, position, command = '', listed = ''] of stdout.matchAll(/^ +([\d*]):([^:)]+)\S*\) words='(.*)'/gm)) {
    // Kafka's tools parse their flags with the table from which the completion is generated.
    const words = position === '*' && !command.startsWith('kafka-') ? await parsedFlags(command) : listed.split(' ');
    lines.push(...words.map((word) => (position === '1' ? word : `${command} ${word}`)));
  }
  return lines;
}
