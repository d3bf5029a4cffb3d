/** Writes a package into a project for `pack.mjs`. */
import { spawn, spawnSync } from 'node:child_process';
import { accessSync, constants, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, cpSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, relative } from 'node:path';
import { buildBroker, buildVersion, CHECKOUT, checkTools, fail, finish, runs, runScript } from './checkout.mjs';

const USAGE = `in your project's root, run: node ${process.argv[1]} node|python|java [FOLDER]
This writes the package for one language into FOLDER (default: third_party), and prints the lines that add it.`;
const FAILURE = 'the package was not built; see above';

const quoted = (path) => (/^[\w./+-]+$/.test(path) ? path : `"${path}"`);

/** `pathOf` gives the package's file or folder, and `builds` matches the names of all builds beside it. */
const readPythonRelease = () =>
  /^requires-python = ">=(.*)"/m.exec(readFileSync(join(CHECKOUT, 'clients/python/pyproject.toml'), 'utf8'))[1];

const LANGUAGES = {
  node: {
    pathOf: (version) => `blumfeld-${version}.tgz`,
    builds: /^blumfeld-\d.*\.tgz$/,
    build: (destination) => buildWith(['npm'], 'node', destination),
    lines: ({ path }) => `With npm, run:
  npm install --save-dev ${quoted(`./${path}`)}
With pnpm, run:
  pnpm add --save-dev ${quoted(`./${path}`)}`,
  },
  python: {
    pathOf: (version) => `blumfeld-${version}-py3-none-any.whl`,
    builds: /^blumfeld-\d.*-any\.whl$/,
    build: buildWheel,
    lines: ({ path }) => `With pip, put this line into requirements.txt:
  ./${path}
With uv, run:
  uv add --dev --marker "python_version >= '${readPythonRelease()}'" ${quoted(`./${path}`)}`,
  },
  java: {
    pathOf: (version) => `maven/io/blumfeld/blumfeld/${version}`,
    builds: /^\d/,
    build: (destination) => buildWith(['npm', 'mvn'], 'java', destination),
    lines: ({ folder, version }) => `With Maven, put these lines into the root's pom.xml:
  <repositories>
    <repository><id>blumfeld</id><url>file://\${maven.multiModuleProjectDirectory}/${folder}/maven</url></repository>
  </repositories>
  <dependencies>
    <dependency><groupId>io.blumfeld</groupId><artifactId>blumfeld</artifactId><version>${version}</version><scope>test</scope></dependency>
  </dependencies>
A project with modules also needs the file .mvn/maven.config in its root. The file may be empty.
With Gradle, put these lines into build.gradle or build.gradle.kts:
  repositories { maven { url = uri("$rootDir/${folder}/maven") } }
  dependencies { testImplementation("io.blumfeld:blumfeld:${version}") }`,
  },
};

async function buildWith(tools, language, destination) {
  checkTools(tools);
  await buildBroker();
  await runScript(['build/packaging/clients/portable.js', language, destination], FAILURE);
}

/** A Python that uv has installed may have no pip. */
function wheelCommand(destination) {
  const python = ['python3', 'python', 'py'].find((name) => runs(`${name} -m pip`));
  if (python !== undefined) return [python, '-m', 'pip', 'wheel', '--quiet', '--no-deps', '--wheel-dir', destination];
  if (!runs('uv')) fail('neither pip nor uv runs; install Python 3.15 with pip, or uv');
  return ['uv', 'build', '--wheel', '--out-dir', destination];
}

async function buildWheel(destination) {
  checkTools(['npm']);
  const [program, ...args] = wheelCommand(destination);
  // pip would build the broker, too, but it hides the progress.
  await buildBroker();
  const env = { ...process.env, BLUMFELD_INSTALL: 'javascript' };
  await finish(spawn(program, [...args, join(CHECKOUT, 'clients/python')], { stdio: 'inherit', env }), FAILURE);
}

/** The package gets its name only when it is complete, because the next run keeps it. */
async function write(language, folder, name) {
  const path = join(folder, name);
  try {
    mkdirSync(dirname(path), { recursive: true });
    accessSync(dirname(path), constants.W_OK);
  } catch (error) {
    fail(`cannot write to ${folder} (${error.message}); name another folder`);
  }
  const temporary = mkdtempSync(join(tmpdir(), 'blumfeld-pack-'));
  process.on('exit', () => rmSync(temporary, { recursive: true, force: true }));
  await language.build(temporary);
  if (!existsSync(join(temporary, name))) fail(`${CHECKOUT} has changed during the build; run the command again`);
  cpSync(join(temporary, name), `${path}.part`, { recursive: true });
  renameSync(`${path}.part`, path);
}

/** The usual templates of .gitignore exclude `*.tgz` and `*.jar`, and then only colleagues would see the error. */
function isIgnored(path) {
  const args = ['ls-files', '--others', '--ignored', '--exclude-standard', '--', path];
  return (spawnSync('git', args, { encoding: 'utf8' }).stdout ?? '') !== '';
}

const args = process.argv.slice(2);
const [name = '', given = 'third_party'] = args;
if (args.includes('--help')) fail(USAGE, 0);
if (!Object.hasOwn(LANGUAGES, name) || given.startsWith('-') || args.length > 2) fail(USAGE, 2);
if (relative('.', CHECKOUT) === '') fail(`this folder is Blumfeld's clone; ${USAGE}`, 2);

const language = LANGUAGES[name];
const version = buildVersion(name);
const folder = relative('.', given).replaceAll('\\', '/') || '.';
const path = `${folder}/${language.pathOf(version)}`;
// A second build has other bytes, which the checksum in a lock file would refuse.
const exists = existsSync(path);
if (!exists) await write(language, folder, language.pathOf(version));

console.log(`blumfeld: version ${version} is ${exists ? 'already' : 'now'} in ${path}\n`);
console.log(`${language.lines({ folder, path, version })}\n`);
console.log(isIgnored(path) ? `git ignores the package, so run: git add --force ${quoted(path)}` : `Commit ${path}`);
for (const other of readdirSync(dirname(path)).filter((one) => language.builds.test(one) && one !== basename(path)))
  console.log(`After the update, delete ${dirname(path)}/${other}`);
