/**
 * Builds a test library with the executable for this machine. `node clients/install.mjs java` installs the library for Java, and
 * pip runs `node clients/install.mjs python FOLDER PYTHON`. This file is JavaScript, because a fresh clone has no compiler yet.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const PLATFORMS = ['linux-x64', 'linux-arm64', 'darwin-arm64'];
const TOOLS = { java: ['npm', 'tar', 'mvn'], python: ['npm', 'tar'] };
const NAMES = { npm: 'npm', tar: 'tar', mvn: 'Maven and a JDK 17 or newer' };

function fail(message, code = 1) {
  console.error(`blumfeld: ${message}`);
  process.exit(code);
}

function run(program, ...args) {
  if (spawnSync(program, args, { stdio: 'inherit' }).status !== 0) fail(`${program} ${args.join(' ')} failed; see above`);
}

/** Maven may use another Java than the one in the PATH, so Maven is asked. */
function checkJdk() {
  const { stdout } = spawnSync('mvn', ['--batch-mode', '--version'], { encoding: 'utf8' });
  const [, version, home] = /^Java version: ([^,]+),.* runtime: (.+)$/m.exec(stdout) ?? [];
  if (home === undefined) return;
  const remedy = 'install a JDK 17 or newer, or set JAVA_HOME to one';
  if (Number.parseInt(version, 10) < 17) fail(`Maven uses Java ${version} in ${home}; ${remedy}`);
  if (!existsSync(`${home}/bin/javac`)) fail(`Maven uses the Java in ${home}, which has no javac; ${remedy}`);
}

const [language = '', ...rest] = process.argv.slice(2);
if (!Object.hasOwn(TOOLS, language)) fail('use `node clients/install.mjs java`, or `pip install ./clients/python`', 2);

const [major, minor] = process.versions.node.split('.').map(Number);
if (process.getBuiltinModule === undefined || (major === 20 && minor < 19))
  fail(`Node.js ${process.versions.node} is too old; install Node.js 20.19, or 22.3 or newer`);
const platform = `${process.platform}-${process.arch}`;
if (!PLATFORMS.includes(platform))
  fail(`the executable is built on ${PLATFORMS.join(', ')}, not on ${platform}; see "Other executables" in clients/README.md`);
if (process.platform === 'linux' && process.report.getReport().header.glibcVersionRuntime === undefined)
  fail('the executable needs glibc, which this system lacks; see "Other executables" in clients/README.md');
for (const tool of TOOLS[language])
  if (spawnSync(tool, ['--version']).status !== 0) fail(`${tool} does not run; install ${NAMES[tool]}`);
if (language === 'java') checkJdk();

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
if (!existsSync('node_modules/.package-lock.json')) {
  console.log('blumfeld: installing the build tools with npm');
  // npm omits the build tools if NODE_ENV is `production`.
  run('npm', 'ci', '--include=dev', '--no-audit', '--no-fund', '--loglevel=error');
}
console.log('blumfeld: compiling the broker, unless the build is up to date');
run('npm', 'run', '--silent', 'prepare');
run(process.execPath, 'build/packaging/clients/this-machine.js', language, ...rest);
