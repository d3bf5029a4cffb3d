/** Runs the judges and Blumfeld's commands, and returns the lines that they print. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { runClient } from '../../test/support/client-command.ts';

const linesOf = (text: string): readonly string[] => text.split('\n').slice(0, -1);

/** `program`: a command with its first arguments, separated by spaces. */
export async function judgeLines(program: string, args: readonly string[], input = ''): Promise<readonly string[]> {
  const [command = '', ...first] = program.split(' ');
  const running = promisify(execFile)(command, [...first, ...args], { maxBuffer: 2 ** 28 });
  running.child.stdin?.end(input);
  return linesOf((await running).stdout);
}

export async function commandLines(servers: string, args: readonly string[], input = ''): Promise<readonly string[]> {
  const { code, stdout, stderr } = await runClient(servers, args, input);
  if (code !== 0 || stderr !== '') throw new Error(`blumfeld ${args.join(' ')} has ended with ${code}: ${stderr}`);
  return linesOf(stdout.toString());
}

/** The bytes of a key or value in a line of `consume --json`. */
export function bytesIn(line: string, part: 'key' | 'value'): Buffer {
  const { [part]: json } = JSON.parse(line) as Record<typeof part, string | { readonly base64: string }>;
  return typeof json === 'string' ? Buffer.from(json) : Buffer.from(json.base64, 'base64');
}
