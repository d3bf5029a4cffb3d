/** `ls`, `chmod` and `test` for copied and mounted files. Each returns undefined for another form. */
import type { Context, ScriptMachine } from './script-shell.ts';

export function testFile(
  [operator = '', path, other]: readonly string[],
  machine: ScriptMachine,
): boolean | undefined {
  if (!/^-[defx]$/.test(operator) || path === undefined || other !== undefined) return undefined;

  const file = machine.statFile(path);
  if (file === undefined) {
    const isProgram = path.startsWith('/') && machine.hasProgram(path);
    return isProgram ? operator !== '-d' && machine.locateProgram(path) !== undefined : undefined;
  }
  if (operator === '-x') return (file.mode & 0o111) !== 0;
  return operator === '-e' || file.directory === (operator === '-d');
}

/** The long form lacks owners and times, so no other command may read it. */
export function listFiles(
  args: readonly string[],
  machine: ScriptMachine,
  context: Context,
): number | undefined {
  const [, options = '', path] = /^((?:-[1Aahl]+ )*)([^-\s]\S*)$/.exec(args.join(' ')) ?? [];
  const file = path === undefined ? undefined : machine.statFile(path);
  const isLong = options.includes('l');
  if (path === undefined || file === undefined) return undefined;
  if (isLong && (context.isPiped || context.isSubstituted)) return undefined;

  const names = file.directory
    ? [...(options.includes('a') ? ['.', '..'] : []), ...machine.listFolder(path)]
    : [path];
  for (const name of names.sort()) {
    if (file.directory && name.startsWith('.') && !/a/i.test(options)) continue;

    const {
      mode = 0o755,
      size = 0,
      directory = true,
    } = file.directory ? (machine.statFile(`${path}/${name}`) ?? {}) : file;
    const rights = 'rwxrwxrwx'.replaceAll(/./g, (right, index: number) =>
      mode & (0o400 >> index) ? right : '-',
    );
    context.stdout(isLong ? `${directory ? 'd' : '-'}${rights} ${size} ${name}\n` : `${name}\n`);
  }
  return 0;
}

export function changeModes(
  [change = '', ...paths]: readonly string[],
  machine: ScriptMachine,
  { stderr }: Context,
): number | undefined {
  if (!/^(?:[0-7]{3,4}|[ugoa]*\+[rwx]+|a?-x)$/.test(change) || paths.length === 0) return undefined;

  let exitCode = 0;
  for (const path of paths) {
    const formerMode = machine.statFile(path)?.mode;
    if (formerMode === undefined) return undefined;

    const bits = change.includes('x') ? 0o111 : 0;
    const symbolicMode = change.includes('+') ? formerMode | bits : formerMode & ~bits;
    if (machine.changeMode(path, /^\d/.test(change) ? Number.parseInt(change, 8) : symbolicMode)) {
      continue;
    }

    stderr(`chmod: changing permissions of '${path}': Read-only file system\n`);
    exitCode = 1;
  }
  return exitCode;
}
