/** Decides whether a released test in test/ uses a public interface, and nothing that may change without notice. */
import type { TestCode } from './test-code.ts';

const PUBLIC = /src\/(?:library\/broker|library\/cluster|cli\/explain)\.[jt]s|bin\/(?:main\.cjs|broker\.c?js)/;
/** The members that the release marks as internal, and the layout of its bundle. */
const INTERNAL =
  /\.(?:services|laboratory|timed|registryHost|setRequestFilter|holdIn)\b|\b(?:services|laboratory|timed|registryHost)\b[^{}\n]*\}(?: =|\) =>)|bin\/parts/;
/** This program knows the bounded caches of a heap snapshot by the names of private members. */
const HEAP_PROGRAM = 'support/churn.js';
/** Released programs read the ids and the topics from `services`, so these stay. */
const KEPT = /\.services\.(?:clusterId|nodeId|image\.topicsBy)/g;
/** Tests use this code of the release as a client, or to create their input. */
const TOOLS =
  /^src\/(?:(?:basics|wire|client|world|admin|security\/auto)\/|(?:cli\/client\/client-config|library\/options|other-kafka\/emptying)\.ts)/;
/** The titles of tests that expect the topics of a test that is left out. */
const DEPENDENT = ['reports a missing topic and an invalid cursor'];

export function reasonToLeaveOut({ text, sources }: TestCode): string | undefined {
  if (![text, ...sources].some((one) => PUBLIC.test(one))) return 'use neither the library nor the command';
  if (INTERNAL.test(text.replaceAll(KEPT, '')) || text.includes(HEAP_PROGRAM)) return 'use internal members';
  if (sources.some((path) => !PUBLIC.test(path) && !TOOLS.test(path))) return 'call internal functions';
  if (DEPENDENT.some((title) => text.startsWith(`it("${title}"`))) return 'depend on a test that is left out';
  return undefined;
}
