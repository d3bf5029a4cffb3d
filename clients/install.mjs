/**
 * Builds a test library with the broker for this machine. `node clients/install.mjs java` installs the library for Java, and pip
 * runs `node clients/install.mjs python FOLDER PYTHON`. This file is JavaScript, because a fresh clone has no compiler yet.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** The systems that can build an executable. On all others, the library contains the broker as JavaScript. */
const PLATFORMS = ['linux-x64', 'linux-arm64', 'darwin-arm64'];
const TOOLS = { java: ['npm', 'mvn'], python: ['npm'] };
const WITHOUT_EXECUTABLE = 'set BLUMFELD_INSTALL=javascript for a library that runs the broker with Node.js';
const REMEDIES = {
  npm: 'install npm',
  mvn: 'install Maven and a JDK 17 or newer',
  tar: `install tar, or ${WITHOUT_EXECUTABLE}`,
};
const LONGEST_SILENCE_MS = 15_000;

function fail(message, code = 1) {
  console.error(`blumfeld: ${message}`);
  process.exit(code);
}

/** On Windows, `npm` and `mvn` are scripts, which only a shell can run. */
const inShell = (command) => spawn(command, { stdio: 'inherit', shell: true });
const resultOf = (command) => spawnSync(command, { encoding: 'utf8', shell: true });

/** The tools print nothing while they download and compile, so this function shows that they still run. */
async function finish(child, failure) {
  const startMs = Date.now();
  const say = () => console.log(`blumfeld: still working (${Math.round((Date.now() - startMs) / 1000)} s)`);
  const timer = setInterval(say, LONGEST_SILENCE_MS);
  const [status] = await once(child, 'exit');
  clearInterval(timer);
  if (status !== 0) fail(failure);
}

/** Returns why the library gets no executable, or undefined if it gets one. */
function reasonForJavaScript() {
  const wanted = process.env.BLUMFELD_INSTALL ?? '';
  if (wanted === 'javascript') return 'BLUMFELD_INSTALL is javascript';
  if (wanted !== '') fail(`BLUMFELD_INSTALL is ${wanted}; set it to javascript, or remove it`, 2);
  const platform = `${process.platform}-${process.arch}`;
  if (!PLATFORMS.includes(platform)) return `no executable is built on ${platform}`;
  if (process.platform === 'linux' && process.report.getReport().header.glibcVersionRuntime === undefined)
    return 'the executable needs glibc, which this system lacks';
  return undefined;
}

/** Maven may use another Java than the one in the PATH, so Maven is asked. */
function checkJdk() {
  const { stdout } = resultOf('mvn --batch-mode --version');
  const [, version, home] = /^Java version: ([^,]+),.* runtime: (.+)$/m.exec(stdout) ?? [];
  if (home === undefined) return;
  const remedy = 'install a JDK 17 or newer, or set JAVA_HOME to one';
  if (Number.parseInt(version, 10) < 17) fail(`Maven uses Java ${version} in ${home}; ${remedy}`);
  if (!['javac', 'javac.exe'].some((name) => existsSync(`${home}/bin/${name}`)))
    fail(`Maven uses the Java in ${home}, which has no javac; ${remedy}`);
}

const [language = '', ...rest] = process.argv.slice(2);
if (!Object.hasOwn(TOOLS, language)) fail('use `node clients/install.mjs java`, or `pip install ./clients/python`', 2);

const [major, minor] = process.versions.node.split('.').map(Number);
if (process.getBuiltinModule === undefined || (major === 20 && minor < 19))
  fail(`Node.js ${process.versions.node} is too old; install Node.js 20.19, or 22.3 or newer`);
const reason = reasonForJavaScript();
const hasExecutable = reason === undefined;
for (const tool of [...(hasExecutable ? ['tar'] : []), ...TOOLS[language]])
  if (resultOf(`${tool} --version`).status !== 0) fail(`${tool} does not run; ${REMEDIES[tool]}`);
if (language === 'java') checkJdk();
if (!hasExecutable) console.log(`blumfeld: ${reason}, so the library will run the broker with Node.js`);

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
if (!existsSync('node_modules/.package-lock.json')) {
  console.log('blumfeld: installing the build tools with npm');
  // npm omits the build tools if NODE_ENV is `production`.
  await finish(inShell('npm ci --include=dev --no-audit --no-fund --loglevel=error'), 'npm ci failed; see above');
}
console.log('blumfeld: compiling the broker, unless the build is up to date');
await finish(inShell('npm run --silent prepare'), 'the broker was not compiled; see above');
const packaging = ['build/packaging/clients/this-machine.js', hasExecutable ? 'executable' : 'javascript', language, ...rest];
await finish(
  spawn(process.execPath, packaging, { stdio: 'inherit' }),
  `the library was not built; see above${hasExecutable ? `. If the executable is the cause, ${WITHOUT_EXECUTABLE}` : ''}`,
);
