/** Bundles the types of the npm package into one file: those of published.ts, followed by those of deprecated.ts. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { rolldown } from 'rolldown';
import { dts } from 'rolldown-plugin-dts';

/** A file's own comment, which would otherwise seem to describe an unrelated type. */
const FILE_COMMENT = /^\/\*\*(?:(?!\*\/)[^])*\*\/\n(?=import|\/\*\*)/;
/**
 * A member with the tag `internal`, as the compiler indents it. The option `stripInternal` would also remove it, but incremental
 * builds decide by the declarations which files to check again.
 */
const INTERNAL_MEMBER = /^ {4}\/\*\*[\s*]*@internal\b[^]*?\*\/\n.*\n(?: {4}[ })\]].*\n)*/gm;
/**
 * Matches links to the manual, which are reduced to their text. Some doc comments also appear in
 * the manual, and their links lead nowhere in an editor.
 */
const LINK_OF_MANUAL = /\[([^\]]+)\]\((?:[\w-]+\.md|#)[\w#-]*\)/g;
/** A constant that only lists the values of a union. */
const LIST_OF_VALUES = /^declare const \w+: readonly \[['"]/;

const declarationsOf = (source: string): string => source.replace(/\.ts$/, '.d.ts');

/** Returns the paths of the bundled files. `compiled`: the folder with the declarations of the two files. */
export async function bundleTypes(compiled: string, folder: string): Promise<string[]> {
  const bundle = await rolldown({
    input: { library: declarationsOf(join(compiled, 'published.ts')) },
    external: /^node:/,
    plugins: [
      {
        name: 'declarations',
        resolveId: (id, importer) =>
          importer !== undefined && id.endsWith('.ts') ? declarationsOf(join(dirname(importer), id)) : undefined,
        load: (id) =>
          readFileSync(id, 'utf8').replace(FILE_COMMENT, '').replaceAll(INTERNAL_MEMBER, '').replaceAll(LINK_OF_MANUAL, '$1'),
      },
      dts({ dtsInput: true, tsconfig: false }),
    ],
  });
  const [{ code, moduleIds }] = (await bundle.generate({ format: 'es' })).output;
  checkAllPublished(code);
  // Without `export`, an interface merges with the published class of the same name.
  const deprecated = readFileSync(declarationsOf(join(compiled, 'deprecated.ts')), 'utf8')
    .replace(FILE_COMMENT, '')
    .replaceAll(/^import .*\n|^export (?:\{\};\n)?/gm, '')
    .replaceAll('    ', '  ');
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'library.d.ts'), `${code}\n\n${deprecated}`);
  // This package.json makes TypeScript read library.d.ts as CommonJS.
  writeFileSync(join(folder, 'package.json'), '{ "type": "commonjs" }\n');
  return moduleIds;
}

/** Throws if the bundle declares a type that programs cannot import. */
function checkAllPublished(bundle: string): void {
  // Removes comments and string literals, so that their words do not count as references to types.
  const code = bundle.replaceAll(/\/\*\*[^]*?\*\/|(?<=['"])\w+(?=['"])/g, '');
  // In `Message$1 as Message`, only the first name is that of a declaration.
  const exported = new Set(/^export \{.*/m.exec(code)?.[0].match(/(?<![\w$]| as )[\w$]+/g));
  const declarations = code.split(/^(?=[a-z])/m).flatMap((text) => {
    const name = /^(?:(?:declare|abstract) )*(?:class|interface|type|const|function|namespace) ([\w$]+)/.exec(text)?.[1];
    return name === undefined || LIST_OF_VALUES.test(text) ? [] : [{ name, words: new Set(text.match(/[\w$]+/g)) }];
  });
  const hidden = new Set(declarations.map(({ name }) => name).filter((name) => !exported.has(name)));
  if (hidden.size === 0) return;
  const references = declarations
    .filter(({ name }) => exported.has(name))
    .flatMap(({ name, words }) => [...words].filter((word) => hidden.has(word)).map((word) => `${name} refers to ${word}`));
  throw new Error(
    `The published types reach into the rooms: ${references.join(', ')}. Give the member a narrower type, or begin its comment ` +
      'with @internal. If the type is meant for programs, add it to packaging/published.ts.',
  );
}
