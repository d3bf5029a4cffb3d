/**
 * Moves the handlers and codecs of APIs that a plain broker seldom serves into parts of their own. The first call loads such a
 * part synchronously, so requests keep their order, and the bundle behaves like the source code. The same is done for the second
 * pass over an unreadable request, whose result has to be known before the client sees its connection close.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Plugin, PluginContext } from 'rolldown';

/** The file names of the APIs of each feature. The first match counts. */
const FEATURES = {
  share: /share-/,
  streams: /^streams-/,
  security: /^sasl-|-acls$|-delegation-token$|-scram-|-client-quotas$/,
  cluster: new RegExp(
    [
      '^(?:vote|envelope|fetch-snapshot|alter-partition|allocate-producer-ids|assign-replicas-to-dirs)$',
      '^(?:elect-leaders|update-features|offset-for-leader-epoch|write-txn-markers)$',
      '^(?:broker|controller|unregister)-',
      '-(?:quorum|quorum-epoch|raft-voter|reassignments)$',
    ].join('|'),
  ),
  admin: new RegExp(
    [
      '^(?:describe|list)-(?:groups|transactions)$',
      '^(?:consumer-group-describe|describe-producers|describe-topic-partitions|list-config-resources)$',
      '^(?:create-partitions|delete-groups|delete-records|delete-topics|offset-delete)$',
      '^describe-(?:cluster|configs)$',
      '(?:alter-configs|-log-dirs)$',
    ].join('|'),
  ),
};

/** The modules that import the handlers and the codecs. They must import only functions from the files of a feature. */
const TABLES = {
  handlers: fileURLToPath(new URL('../src/api/table.js', import.meta.url)),
  codecs: fileURLToPath(new URL('../src/wire/generated/server-apis.js', import.meta.url)),
};

const SECOND_PASS = {
  importer: fileURLToPath(new URL('../src/server/connection/failures.js', import.meta.url)),
  id: fileURLToPath(new URL('../src/wire/unreadable-request.js', import.meta.url)),
  names: ['findOverstatedSize', 'findUnreadableField'],
  import: "import { findOverstatedSize, findUnreadableField } from '../../wire/unreadable-request.js';",
};

const IMPORT = /^import \{([^{}]+)\} from '\.\/([a-z-]+)\.js';/gm;

export function deferredApis(): Plugin {
  const codeByPath = new Map<string, string>();

  return {
    name: 'deferred-apis',
    buildStart() {
      for (const [kind, table] of Object.entries(TABLES)) deferImports(table, kind, codeByPath, this);
      deferSecondPass(codeByPath, this);
    },
    resolveId: (id) => (codeByPath.has(id) ? id : undefined),
    load: (id) => codeByPath.get(id),
  };
}

/** Makes a module a part of its own, and returns the expression that loads it. */
function emitPart(id: string, name: string, context: PluginContext): string {
  const reference = context.emitFile({ type: 'chunk', id, name, preserveSignature: 'strict' });
  return `require('./' + import.meta.ROLLUP_FILE_URL_${reference}.split('/').at(-1))`;
}

function deferSecondPass(codeByPath: Map<string, string>, context: PluginContext): void {
  const text = readFileSync(SECOND_PASS.importer, 'utf8');
  if (!text.includes(SECOND_PASS.import))
    throw new Error(`${SECOND_PASS.importer} does not import the second pass; adapt packaging/deferred-apis.ts`);

  const part = emitPart(SECOND_PASS.id, 'unreadable-request', context);
  const stub = SECOND_PASS.names.map((name) => `const ${name} = (...args) => ${part}.${name}(...args);`).join('');
  codeByPath.set(SECOND_PASS.importer, text.replace(SECOND_PASS.import, stub));
}

/** Adds the changed table, and a module for each feature, to `codeByPath`. */
function deferImports(table: string, kind: string, codeByPath: Map<string, string>, context: PluginContext): void {
  const exportsByFeature = new Map<string, string>();
  const text = readFileSync(table, 'utf8').replaceAll(IMPORT, (whole, list: string, file: string) => {
    const feature = Object.entries(FEATURES).find(([, files]) => files.test(file))?.[0];
    if (feature === undefined) return whole;

    exportsByFeature.set(feature, `${exportsByFeature.get(feature) ?? ''}export {${list}} from './${file}.js';\n`);
    const names = list.match(/\w+/g) ?? [];
    return names.map((name) => `const ${name} = (...args) => ${feature}Part().${name}(...args);`).join('');
  });

  const loaders = Object.keys(FEATURES).map((feature) => {
    const code = exportsByFeature.get(feature);
    if (code === undefined)
      throw new Error(`${table} imports no API of the feature ${feature}; adapt packaging/deferred-apis.ts`);

    const name = `${feature}-${kind}`;
    const id = join(dirname(table), `${name}.deferred.js`);
    codeByPath.set(id, code);

    return `let ${feature}Loaded;\nconst ${feature}Part = () => (${feature}Loaded ??= ${emitPart(id, name, context)});\n`;
  });

  // Puts the loaders on the first line, so that the lines of the table keep their numbers in stack
  // traces.
  codeByPath.set(table, `${loaders.join('').replaceAll('\n', '')}${text}`);
}
