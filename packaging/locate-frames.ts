/**
 * `npm run locate -- 'VERSION LINE' < STACK` prints a user's stack trace with the files and lines of the source. It bundles this
 * checkout again, in memory, so no release needs source maps. The checkout must be the commit of that release.
 */
import { existsSync, readFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload } from 'node:module';
import { dirname, relative, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { generateParts } from './parts.ts';

interface Position {
  readonly source: string;
  /** Both count from 0. */
  readonly line: number;
  readonly column: number;
}

const FRAME_PATTERN = /[^\s(]*\bparts[\\/]([\w.-]+\.cjs):(\d+):(\d+)/g;
/** The paths in the bundler's source maps are relative to its default output folder. */
const OUTPUT_FOLDER = 'dist';

const checkout = fileURLToPath(new URL('../..', import.meta.url));
const [versionLine] = process.argv.slice(2);
// The build's origin, which `blumfeld --version` prints, is compiled into the code. So it must be
// the user's, or the hashes in the parts' names would differ.
const origin =
  versionLine === undefined
    ? readFileSync(resolve(checkout, 'build/origin.txt'), 'utf8')
    : (/\((.*)\)/.exec(versionLine)?.[1] ?? '');
const parts = await generateParts(origin, true);

function followSourceMap(json: string, { line, column }: Position): Position | undefined {
  const entry = new SourceMap(JSON.parse(json) as SourceMapPayload).findEntry(line, column);
  if (!('originalSource' in entry)) return undefined;
  return { source: entry.originalSource, line: entry.originalLine, column: entry.originalColumn };
}

function locate(frame: string, fileName: string, line: string, column: string): string {
  const part = parts.find((candidate) => candidate.fileName === fileName);
  if (part === undefined) {
    process.exitCode = 1;
    return `${frame} [not in this build; run \`make build\` on the user's commit, and pass their line of \`blumfeld --version\`]`;
  }

  let position: Position | undefined = { source: '', line: Number(line) - 1, column: Number(column) - 1 };
  for (const map of part.sourceMaps) position &&= followSourceMap(map, position);
  if (position === undefined) return frame;

  const compiledPath = resolve(OUTPUT_FOLDER, position.source.replace(/\?.*/, ''));
  const mapPath = `${compiledPath}.map`;
  const original = existsSync(mapPath) ? followSourceMap(readFileSync(mapPath, 'utf8'), position) : undefined;
  const path = original === undefined ? compiledPath : resolve(dirname(compiledPath), original.source);
  return `${relative(checkout, path)}:${(original ?? position).line + 1}`;
}

process.stdout.write((await text(process.stdin)).replaceAll(FRAME_PATTERN, locate));
