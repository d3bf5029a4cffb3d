/**
 * Names the reason why a released test in test/ cannot run against today's build. A test runs unless a rule finds such a reason,
 * so a new way to start the command or the library loses no test.
 */
import type { TestCode } from './test-code.ts';

/** The members that the release marks as internal, and the layout of its bundle. */
const INTERNAL =
  /\.(?:services|laboratory|timed|registryHost|setRequestFilter|holdIn)\b|\b(?:services|laboratory|timed|registryHost)\b(?=[^{}\n]*\}(?: =|\) =>))|bin\/(?:parts|runners\/jest-hooks)/;
/** This program knows the bounded caches of a heap snapshot by the names of private members. */
const HEAP_PROGRAM = 'support/churn.ts';
/** Released programs read the ids and the topics from `services`, so these stay. */
const KEPT = /\.services\.(?:clusterId|nodeId|image\.topicsBy)/g;
/** node-tests.ts replaces these files with today's library and command. */
const REPLACED = /^src\/(?:library\/broker|library\/cluster|cli\/explain)\.ts/;
/** Tests use this code of the release as a client, or to create their input. */
const TOOLS =
  /^src\/(?:(?:basics|wire|client|world|admin|security\/auto)\/|(?:cli\/client\/client-config|library\/options|other-kafka\/emptying)\.ts)/;
/** Today's build could look up such a name, or connect to it. */
const OUTSIDE_HOST = /\w+\.invalid(?=[:"])/;

export function reasonToLeaveOut({ text, sources }: TestCode): string | undefined {
  if (text.startsWith('thorough(')) return "is skipped in the release unless THOROUGH is set; today's version runs instead";

  const member = INTERNAL.exec(text.replaceAll(KEPT, ''))?.[0];
  if (member !== undefined) return `uses the internal member ${member.replace('.', '')}`;
  if (text.includes(HEAP_PROGRAM)) return 'uses the names of private members';

  // Beside the command, the release's functions only create the input or read the output.
  const internalFile = sources.find((path) => !REPLACED.test(path) && !TOOLS.test(path));
  if (internalFile !== undefined && !text.includes('main.cjs')) return `calls the release's own ${internalFile}`;

  const host = OUTSIDE_HOST.exec(text)?.[0];
  return host === undefined ? undefined : `names the outside host ${host}`;
}
