/** Selects the sources and lines to mutate, and the tests that have to notice it. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { randomOf } from '../../test/support/property.ts';
import type { Mutant } from './instrument.ts';

/** The prefixes of the core's sources, each with those of its tests. */
const TESTS_BY_CORE_SOURCE: Record<string, readonly string[]> = {
  'src/log/': ['test/log/'],
  'src/partition/': ['test/partition/'],
  'src/machine/': ['test/machine/'],
  'src/wire/': ['test/wire/'],
  'src/api/produce.ts': ['test/api/produce', 'test/api/large-batches', 'test/api/repeated-batches'],
  'src/api/fetch.ts': ['test/api/fetch'],
};
export const CORE = Object.keys(TESTS_BY_CORE_SOURCE);

const SECURITY_TESTS = [
  'test/security/',
  'test/world/node/node-tls',
  'test/world/node/node-http',
  'test/world/node/node-documents',
  'test/client/connections/',
  'test/broker/security/',
  'test/broker/tls-listeners',
  'test/library/auto-security',
  'test/library/registry-security',
];
const CONTROL_TESTS = ['guard', 'access', 'pages', 'operations', 'validation'].map((name) => `test/control/${name}`);
const REGISTRY_TESTS = ['settings', 'subjects', 'references', 'modes', 'compatibility'].map((name) => `test/registry/${name}`);

/** The same for the guards: the code that refuses or hides something. */
const TESTS_BY_GUARD_SOURCE: Record<string, readonly string[]> = {
  'src/security/': SECURITY_TESTS,
  'src/world/node/node-tls': SECURITY_TESTS,
  'src/world/node/node-http-tls.ts': SECURITY_TESTS,
  'src/world/node/node-documents.ts': SECURITY_TESTS,
  'src/client/connections/channel.ts': SECURITY_TESTS,
  'src/client/connections/login.ts': SECURITY_TESTS,
  'src/api/access/': [
    'test/api/access/',
    'test/api/share-groups',
    'test/api/streams-groups',
    'test/broker/security/authorization',
  ],
  'src/control/control.ts': CONTROL_TESTS,
  'src/control/guard.ts': CONTROL_TESTS,
  'src/control/pages.ts': CONTROL_TESTS,
  'src/control/validation.ts': CONTROL_TESTS,
  'src/client/cluster-identity.ts': ['test/client/cluster-identity'],
  'src/copy/masking/masked-field.ts': ['test/copy/'],
  'src/copy/masking/part-masker.ts': ['test/copy/'],
  'src/copy/masking/places.ts': ['test/copy/'],
  'src/copy/masking/pseudonyms.ts': ['test/copy/'],
  'src/copy/masking/record-masker.ts': ['test/copy/'],
  'src/copy/masking/remaining-values.ts': ['test/copy/'],
  'src/copy/masking/value-shape.ts': ['test/copy/'],
  'src/cli/background/broker-files.ts': ['test/cli/deletion'],
  'src/cli/background/deletion.ts': ['test/cli/deletion'],
  'src/cli/background/own-partitions.ts': ['test/cli/deletion'],
  'src/cli/project/edits/removal.ts': ['test/cli/edit-removal'],
  'src/cli/project/paths.ts': ['test/cli/project-file', 'test/cli/project-paths'],
  'src/cli/client/named-registry.ts': ['test/cli/named-registry'],
  'src/cli/client/target.ts': ['test/cli/target.test'],
  'src/library/description/last-start.ts': ['test/library/last-start', 'test/cli/start-record'],
  'src/library/description/protections.ts': ['test/library/last-start'],
  'src/log/appending/file-check.ts': ['test/log/appending/file-check', 'test/broker/storage/changed-segments'],
  'src/log/lifecycle/missing-records.ts': ['test/log/lifecycle/missing-records', 'test/broker/storage/changed-segments'],
  'src/broker/storage/lost-metadata.ts': ['test/broker/storage/lost-metadata', 'test/broker/storage/changed-segments'],
  'src/registry/schemas/compatibility.ts': REGISTRY_TESTS,
  'src/registry/schemas/deletion.ts': REGISTRY_TESTS,
  'src/registry/schemas/registration.ts': REGISTRY_TESTS,
  'src/registry/schemas/setting': REGISTRY_TESTS,
  'src/registry/formats/avro/compatibility.ts': ['test/registry/formats/avro', 'test/registry/formats/evolution'],
  'src/registry/formats/json/compatibility.ts': ['test/registry/formats/json', 'test/registry/formats/evolution'],
  'src/registry/formats/protobuf/compatibility.ts': [
    'test/registry/formats/protobuf-compatibility',
    'test/registry/formats/evolution',
  ],
};
export const GUARDS = Object.keys(TESTS_BY_GUARD_SOURCE);

/** The guards of the files that mostly do something else. */
const GUARD_FUNCTIONS_BY_FILE: Record<string, readonly string[]> = {
  'src/client/connections/channel.ts': ['#openConnection'],
  'src/control/control.ts': ['handleRequest', 'routeRequest', 'buildRouteTable', 'readJsonBody'],
};

export function isInGuard({ file, functionName = '' }: Mutant): boolean {
  return GUARDS.some((prefix) => file.startsWith(prefix)) && (GUARD_FUNCTIONS_BY_FILE[file]?.includes(functionName) ?? true);
}

const git = (...args: string[]): string => execFileSync('git', args, { encoding: 'utf8', maxBuffer: 2 ** 28 }).trim();

function listFiles(prefixes: readonly string[]): string[] {
  const files = git('ls-files', '--cached', '--others', '--exclude-standard').split('\n');
  return files.filter((file) => prefixes.some((prefix) => file.startsWith(prefix)) && existsSync(file)).sort();
}

export function listSources(prefixes: readonly string[]): string[] {
  return listFiles(prefixes).filter((file) => /^src\/(?!console\/).*(?<!\.as|\.d)\.ts$/.test(file));
}

export function findTestPrefixes(mutant: Mutant): readonly string[] {
  const testsBySource = isInGuard(mutant) ? TESTS_BY_GUARD_SOURCE : TESTS_BY_CORE_SOURCE;
  const entry = Object.entries(testsBySource).find(([prefix]) => mutant.file.startsWith(prefix));
  return entry?.[1] ?? [`test/${mutant.file.split('/')[1]}/`];
}

/** Returns the compiled files. Simulations are left out, because they are no part of `make test`. */
export function listTests(prefixes: readonly string[]): string[] {
  return listFiles(prefixes)
    .filter((file) => file.endsWith('.test.ts') && !file.endsWith('/simulation.system.test.ts'))
    .map((file) => `build/${file.replace(/ts$/, 'js')}`);
}

/** Returns a function that tells whether a line differs from the common ancestor with `base`. */
export function readChangedLines(file: string, base: string): (line: number) => boolean {
  if (git('ls-files', file) === '') return () => true;

  const hunks = git('diff', '--unified=0', '--merge-base', base, '--', file).matchAll(/^@@ \S+ \+(\d+)(?:,(\d+))? @@/gm);
  const ranges = [...hunks].map(([, start, count = 1]) => ({ start: Number(start), end: Number(start) + Number(count) }));
  return (line) => ranges.some(({ start, end }) => line >= start && line < end);
}

/** Keeps the order of the items. */
export function drawSample<T>(items: readonly T[], count: number, seed: number): T[] {
  const random = randomOf(seed);
  const sample: T[] = [];

  for (const [index, item] of items.entries()) {
    if (random() * (items.length - index) < count - sample.length) sample.push(item);
  }
  return sample;
}
