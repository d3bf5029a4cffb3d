/**
 * Keeps the paths of `blumfeld.json` inside the project. A clone brings symbolic links, too, so the
 * text of a path proves nothing.
 */
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { tryOrUndefined } from '../../basics/thrown.ts';
import { type JsonPath, WrongValue } from '../../profile/shape.ts';
import { isProcessRunning } from '../../world/node/node-claimant.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { isLink } from '../../world/node/node-links.ts';
import { isLocalProcess } from '../../world/node/node-lock-probe.ts';
import { formatStopCommand } from '../background/local-command.ts';
import { readState } from '../background/occupant.ts';
import { climbFolders, formatDataDirAdvice, isRepositoryRoot } from './location.ts';

/** Returns the names that lead from `folder` down to `target`; undefined if it is not below. */
function listStepsBelow(folder: string, target: string): string[] | undefined {
  const steps = relative(folder, target);
  const isBelow = steps !== '' && !isAbsolute(steps) && steps.split(sep)[0] !== '..';
  return isBelow ? steps.split(sep) : undefined;
}

/** Git runs programs from its folder, and keeps credentials there. Windows has several names for it. */
const isGitFolder = (name: string): boolean => /^(?:\.git[. ]*(?::.*)?|git~\d+)$/i.test(name);

/** The file is shared by machines of all kinds, so both separators work on each. */
function resolveRelativePath(file: string, text: string, path: JsonPath): string {
  if (/^(?:[\\/~]|[a-z]:)/i.test(text)) {
    throw new WrongValue(path, `write a path that starts at this file, not ${text}`);
  }
  return resolve(dirname(file), text.replaceAll('\\', '/'));
}

/** Resolves a file that is only read. It may be anywhere in the repository. */
export function resolveInputPath(
  file: string,
  text: string,
  path: JsonPath,
  flagUsage?: string,
): string {
  const files = new NodeFiles();
  const repository = climbFolders(dirname(file)).find(isRepositoryRoot);
  const root = repository ?? dirname(file);
  const target = resolveRelativePath(file, text, path);

  const isInside = (folder: string, inner: string): boolean =>
    listStepsBelow(folder, inner)?.some(isGitFolder) === false;
  const realTarget = tryOrUndefined(() => files.realPath(target));
  const isOutside =
    realTarget === undefined
      ? !isInside(root, target)
      : !isInside(files.realPath(root), realTarget);
  if (isOutside) {
    // Without a repository, as in a ZIP file, nothing shows how far up the project reaches.
    const commonFolder = climbFolders(root).find((folder) => isInside(folder, target));
    const advice =
      repository === undefined && commonFolder !== undefined && commonFolder !== root
        ? `if all of ${commonFolder} belongs to it, run git init there`
        : 'name a file in it';
    const flagAdvice = flagUsage === undefined ? '' : `, or pass ${flagUsage}`;
    throw new WrongValue(
      path,
      `${text} leads out of the project in ${root}; ${advice}${flagAdvice}`,
    );
  }
  if (realTarget === undefined) throw new WrongValue(path, `there is no file ${target}`);
  return target;
}

/** Resolves a path that Blumfeld writes to. It has to be below the file's folder. */
export function resolveOutputPath(file: string, text: string, path: JsonPath): string {
  const folder = dirname(file);
  const target = resolveRelativePath(file, text, path);

  const steps = listStepsBelow(folder, target);
  if (steps === undefined || steps.some(isGitFolder)) {
    throw new WrongValue(path, `${text} is not among the files below ${folder}; name a path there`);
  }

  const link = steps.map((_, index) => join(folder, ...steps.slice(0, index + 1))).find(isLink);
  if (link !== undefined) throw createLinkError(file, link, path, target);
  return target;
}

/** `target` is the path that leads through the link, or the data directory that contains it. */
export function createLinkError(
  file: string,
  link: string,
  path: JsonPath,
  target: string,
): WrongValue {
  const advice = path.at(-1) === 'report' ? 'name the path with a flag' : formatDataDirAdvice(file);
  // After either remedy, no command would find a broker that runs there.
  const firstStep = mayBeRunning(target)
    ? `first stop its broker with \`${formatStopCommand(target)}\`, then `
    : '';
  return new WrongValue(
    path,
    `${link} is a symbolic link, which may lead out of the project; ${firstStep}remove the link, or ${advice}`,
  );
}

function mayBeRunning(dataDir: string): boolean {
  const owner = readState(dataDir)?.owner;
  if (owner === undefined) return false;
  return !isLocalProcess(owner) || isProcessRunning(owner.pid, owner.startedAt);
}
