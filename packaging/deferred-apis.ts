/**
 * Moves the handlers and codecs of APIs that a plain broker seldom serves into parts of their own. The first call loads such a
 * part synchronously, so requests keep their order, and the bundle behaves like the source code.
 */
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { OnLoadResult, Plugin } from 'esbuild';

/** The file names of the APIs of each feature. The first match counts. */
const FEATURES = {
  share: /share-/,
  streams: /^streams-/,
  security: /^sasl-|-acls$|-delegation-token$|-scram-|-client-quotas$/,
  cluster: new RegExp(
    [
      '^(?:vote|envelope|fetch-snapshot|alter-partition|allocate-producer-ids|assign-replicas-to-dirs)$',
      '^(?:elect-leaders|update-features)$',
      '^(?:broker|controller|unregister)-',
      '-(?:quorum|quorum-epoch|raft-voter|reassignments)$',
    ].join('|'),
  ),
  admin: new RegExp(
    [
      '^(?:describe|list)-(?:groups|transactions)$',
      '^(?:consumer-group-describe|describe-producers|describe-topic-partitions|list-config-resources)$',
      '^(?:create-partitions|delete-groups|delete-records|offset-delete)$',
      '(?:alter-configs|-log-dirs)$',
    ].join('|'),
  ),
};

/** The modules that import the handlers and the codecs. They must import only functions from the files of a feature. */
const TABLES = {
  handlers: /src[\\/]api[\\/]table\.js$/,
  codecs: /generated[\\/]server-apis\.js$/,
};

const IMPORT = /^import \{([^{}]+)\} from '\.\/([a-z-]+)\.js';/gm;
const NAMESPACE = 'deferred';

export function deferredApis(): Plugin {
  const parts = new Map<string, OnLoadResult>();
  const deferring = (table: string, kind: string): string => {
    const exportsByFeature = new Map<string, string>();
    const text = readFileSync(table, 'utf8').replaceAll(IMPORT, (whole, list: string, file: string) => {
      const feature = Object.entries(FEATURES).find(([, files]) => files.test(file))?.[0];
      if (feature === undefined) return whole;
      exportsByFeature.set(feature, `${exportsByFeature.get(feature) ?? ''}export {${list}} from './${file}.js';\n`);
      const names = list.match(/\w+/g) ?? [];
      return names.map((name) => `const ${name} = (...args) => ${feature}Part().${name}(...args);`).join('');
    });
    const loaders = [...exportsByFeature].map(([feature, contents]) => {
      parts.set(`${feature}-${kind}`, { contents, resolveDir: dirname(table) });
      const load = `loadedNow(import('${NAMESPACE}:${feature}-${kind}'))`;
      return `let ${feature}Loaded;\nconst ${feature}Part = () => (${feature}Loaded ??= ${load});\n`;
    });
    if (loaders.length === 0) throw new Error(`${table} imports no API that can be deferred; adapt packaging/deferred-apis.ts`);
    return loaders.join('') + text;
  };
  return {
    name: 'deferred-apis',
    setup: (build) => {
      for (const [kind, filter] of Object.entries(TABLES))
        build.onLoad({ filter }, ({ path }) => ({ contents: deferring(path, kind) }));
      build.onResolve({ filter: new RegExp(`^${NAMESPACE}:`) }, ({ path }) => ({
        path: path.slice(NAMESPACE.length + 1),
        namespace: NAMESPACE,
      }));
      build.onLoad({ filter: /./, namespace: NAMESPACE }, ({ path }) => parts.get(path));
    },
  };
}
