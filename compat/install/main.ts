/**
 * Follows each row of the README's section "Install", and each line of docs/teams.md, from a fresh clone to a first passing test.
 * `node build/compat/install/main.js [PART ...]`
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { examplesIn } from '../../test/support/examples.ts';
import { Checks } from '../checks.ts';

const LONGEST_MS = 900_000;
const JAVA_PAGE = 'clients/java/README.md';
const PYTHON_PAGE = 'clients/python/README.md';
const TEAMS_PAGE = 'docs/teams.md';
const RELEASE = 'build/release';
const MAVEN_TEST = 'mvn --batch-mode --no-transfer-progress -DfailIfNoTests=true test';
/** Maven's downloads are kept between runs, but not Blumfeld's packages. */
const MAVEN_REPOSITORY = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'blumfeld/install/m2');

/** An empty project beside a fresh clone. */
interface Place {
  readonly project: string;
  readonly checkout: string;
  readonly environment: NodeJS.ProcessEnv;
}

const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
const checks = new Checks();

/** The variables keep everything that the commands install in `folder`. */
function placeIn(folder: string): Place {
  const project = join(folder, 'project');
  const checkout = join(folder, 'checkout');
  mkdirSync(project);
  execFileSync('git', ['-c', 'advice.detachedHead=false', 'clone', '--quiet', '.', checkout]);
  const environment = {
    ...process.env,
    BLUMFELD_EXECUTABLE: undefined,
    MAVEN_OPTS: `${process.env['MAVEN_OPTS'] ?? ''} -Dmaven.repo.local=${MAVEN_REPOSITORY}`,
    npm_config_prefix: join(folder, 'global'),
    PATH: `${join(project, 'venv/bin')}:${join(folder, 'global/bin')}:${process.env['PATH']}`,
    XDG_CACHE_HOME: join(folder, 'cache'),
  };
  return { project, checkout, environment };
}

/** Returns the command of a row in the README's table. */
function installCommand(row: string, { checkout }: Place): string {
  const command = new RegExp(`^\\| ${row} \\| \`(.+?)\` \\|`, 'm').exec(readFileSync('README.md', 'utf8'))?.[1];
  if (command === undefined) throw new Error(`README.md has no install command for ${row}`);
  return command.replaceAll('CHECKOUT', checkout);
}

function firstExample(page: string, language: string): string {
  const example = examplesIn(page).find((one) => one.language === language);
  if (example === undefined) throw new Error(`${page} has no example in ${language}`);
  return example.text;
}

/** Returns the first match in the code blocks of the guide for teams. */
function ofTeams(pattern: RegExp): string {
  const found = examplesIn(TEAMS_PAGE).flatMap(({ text }) => pattern.exec(text)?.[0] ?? [])[0];
  if (found === undefined) throw new Error(`${TEAMS_PAGE} has no code that matches ${pattern}`);
  return found;
}

function write({ project }: Place, file: string, text: string): void {
  mkdirSync(dirname(join(project, file)), { recursive: true });
  writeFileSync(join(project, file), text);
}

/** Checks that the command succeeds, or with `refusal`, that it fails with this message before it installs the build tools. */
function check(name: string, command: string, place: Place, refusal?: string): void {
  const startMs = performance.now();
  const options = { cwd: place.project, env: place.environment, encoding: 'utf8', timeout: LONGEST_MS } as const;
  const { status, signal, stdout } = spawnSync('/bin/sh', ['-c', `exec 2>&1; ${command}`], options);
  const seconds = Math.round((performance.now() - startMs) / 1000);
  const isRight =
    refusal === undefined ? status === 0 : status !== 0 && stdout.includes(refusal) && !stdout.includes('the build tools');
  const lastLines = stdout.trim().split('\n').slice(-18).join('\n');
  checks.check(`${name} (${seconds} s)`, isRight ? undefined : `${command}: ${signal ?? status}\n${lastLines}`);
}

function prerequisites(place: Place): void {
  /** Returns a command that leaves only these programs in the PATH. */
  const only = (programs: string): string =>
    `rm -rf bin; mkdir bin; for one in ${programs}; do ln -s "$(command -v $one)" bin; done; PATH=$PWD/venv/bin:$PWD/bin;`;
  const python = installCommand('Python', place);
  const java = installCommand('Java and Kotlin', place);
  execFileSync('python3', ['-m', 'venv', join(place.project, 'venv')]);
  check('pip names a missing Node.js', `${only('tar')} ${python}`, place, 'install Node.js');
  check('pip names a missing npm', `${only('node tar')} ${python}`, place, 'install npm');
  check('the command for Java names a missing tar', `${only('node npm')} ${java}`, place, 'install tar');
  check('the command for Java names a missing Maven', `${only('node npm tar')} ${java}`, place, 'install Maven');
  execFileSync('jlink', ['--add-modules', 'java.se', '--output', join(place.project, 'jre')]);
  check('the command for Java names a missing compiler', `JAVA_HOME=$PWD/jre ${java}`, place, 'install a JDK 17');
}

function node(place: Place): void {
  write(place, 'package.json', '{ "private": true }\n');
  check('Node.js: the install command', installCommand('Node.js', place), place);
  const assertion = "if (!(await kafka.admin().listTopics()).includes('orders')) throw new Error('the topic is missing');\n";
  write(place, 'first.mts', `${firstExample('README.md', 'ts')}\n${assertion}`);
  check('Node.js: a first test', 'npm install kafkajs@2.2.4 tsx@4 && npx --no-install tsx first.mts', place);
}

function python(place: Place): void {
  execFileSync('python3', ['-m', 'venv', join(place.project, 'venv')]);
  check('Python: the install command', installCommand('Python', place), place);
  check(`Python: the command in ${PYTHON_PAGE}`, `cd ${place.checkout} && ${firstExample(PYTHON_PAGE, 'sh')}`, place);
  rmSync(place.checkout, { recursive: true });
  write(place, 'test_orders.py', firstExample(PYTHON_PAGE, 'python'));
  check('Python: a first test, without the clone and without Node.js', 'PATH=$PWD/venv/bin pytest', place);
}

const forgetJavaPackages = (): void => rmSync(join(MAVEN_REPOSITORY, 'io/blumfeld'), { recursive: true, force: true });

function java(place: Place): void {
  forgetJavaPackages();
  check('Java: the install command', installCommand('Java and Kotlin', place), place);
  check(`Java: the command in ${JAVA_PAGE}`, `cd ${place.checkout} && ${firstExample(JAVA_PAGE, 'sh')}`, place);
  rmSync(place.checkout, { recursive: true });
  write(place, 'src/test/java/OrdersTest.java', firstExample(JAVA_PAGE, 'java'));

  write(place, 'pom.xml', firstExample(JAVA_PAGE, 'xml'));
  check('Java: a first test with Maven', MAVEN_TEST, place);
  checkGradle('Java: a first test with Gradle and mavenLocal()', `dependencies {\n${firstExample(JAVA_PAGE, 'kotlin')}}`, place);
}

/** Runs the project of compat/testing/gradle, with the lines `documented` in place of its own dependency on Blumfeld. */
function checkGradle(name: string, documented: string, place: Place): void {
  const build = readFileSync('compat/testing/gradle/build.gradle', 'utf8').replace(/.*(?:blumfeld|BLUMFELD).*\n/g, '');
  write(place, 'build.gradle', `${build}${documented}\n`);
  // Gradle takes the other libraries from Maven's downloads, which lack only this one.
  const launcher = /org\.junit\.platform:[\w:.-]+/.exec(build)?.[0];
  const gradle = `gradle --no-daemon --offline -q -g gradle-home -Dmaven.repo.local=${MAVEN_REPOSITORY} junit`;
  check(name, `mvn --batch-mode --quiet dependency:get -Dartifact=${launcher} && ${gradle}`, place);
}

function other(place: Place): void {
  check('any other language: the install command', installCommand('any other language', place), place);
  const test = `package broker
import "net/http"
${firstExample('docs/reference/clients.md', 'go')}
func TestTopics(t *testing.T) {
  broker := StartBroker(t)
  request, _ := http.NewRequest("GET", broker.Control+"/api/topics", nil)
  request.Header.Set("Authorization", "Bearer "+broker.Token)
  if response, err := http.DefaultClient.Do(request); err != nil || response.StatusCode != 200 {
    t.Fatal(response, err)
  }
}
`;
  write(place, 'go.mod', 'module example\n\ngo 1.19\n');
  write(place, 'internal/broker/broker_test.go', test);
  check('any other language: a first test in a sub-package of Go', 'go test ./...', place);
}

function checkNodeOfTeams(way: string, dependency: string, place: Place): void {
  const manifest = `{ "scripts": { "test": "node --test" }, "devDependencies": { ${dependency}, "kafkajs": "2.2.4" } }`;
  write(place, 'package.json', manifest);
  write(place, 'orders.test.mjs', firstExample('docs/node.md', 'js'));
  // npm warns of each script that builds a package from a git URL.
  const warnings = dependency.includes('git+') ? 'grep -v install-scripts log | grep -qi warn' : 'grep -qi warn log';
  check(`Node.js, ${way}: npm install, without a warning`, `npm install > log 2>&1 && ! ${warnings} || ! cat log`, place);
  const job = ofTeams(/(?: *- run: .*\n)+/).match(/(?<=- run: ).*/g) ?? [];
  check(`Node.js, ${way}: the CI job`, job.join(' && '), place);
}

function checkPythonOfTeams(way: string, dependency: string, place: Place): void {
  execFileSync('python3', ['-m', 'venv', join(place.project, 'venv')]);
  write(place, 'requirements.txt', `${dependency}\npytest\nconfluent-kafka\n`);
  write(place, 'test_orders.py', firstExample(PYTHON_PAGE, 'python'));
  check(`Python, ${way}: the CI job`, 'pip install -r requirements.txt && pytest', place);
}

function git(place: Place): void {
  execFileSync('git', ['tag', '--force', `v${version}`], { cwd: place.checkout });
  const pinned = (line: RegExp): string =>
    ofTeams(line).replace('URL', `file://localhost${place.checkout}`).replace('COMMIT', `v${version}`);
  checkNodeOfTeams('from a git URL', pinned(/"blumfeld": "git.*/), place);
  const isRelease = `test "$(npx --no-install blumfeld --version)" = 'blumfeld ${version}'`;
  check('a build of the tag calls itself the release', isRelease, place);
  checkPythonOfTeams('from a git URL', pinned(/blumfeld @ git.*/), place);
}

function files(place: Place): void {
  const builtAtMs = statSync(join(RELEASE, 'SHA256SUMS'), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  if (builtAtMs < statSync('build/bin/main.cjs').mtimeMs) execFileSync('make', ['release'], { stdio: 'inherit' });
  for (const name of readdirSync(RELEASE).filter((one) => one !== 'maven'))
    cpSync(join(RELEASE, name), join(place.project, 'third_party', name));
  check('the checksums of the release', 'cd third_party && sha256sum --check SHA256SUMS', place);
  checkNodeOfTeams('from a file', ofTeams(/"blumfeld": "file:.*/), place);
  checkPythonOfTeams('from a file', ofTeams(/\.\/.*\.whl/), place);
  const ownWheel = 'pip install --force-reinstall third_party/*manylinux*"$(uname -m)".whl && PATH=$PWD/venv/bin pytest';
  check('Python, from the wheel for this system, without Node.js', ownWheel, place);

  const documented = ofTeams(/<repositories>[^]*<\/dependency>/);
  const pom = firstExample(JAVA_PAGE, 'xml').replace(/<dependencies>\s*<dependency>.*/, () => documented);
  write(place, 'pom.xml', pom);
  write(place, 'src/test/java/OrdersTest.java', firstExample(JAVA_PAGE, 'java'));
  forgetJavaPackages();
  check('Java, from a file: the CI job', `unzip -q -d third_party third_party/*-maven.zip && ${MAVEN_TEST}`, place);
  // Otherwise, Gradle could find the library among Maven's downloads.
  forgetJavaPackages();
  checkGradle('Java, from a file: Gradle', ofTeams(/^repositories \{[^]*/m), place);

  for (const file of ['go.mod', 'go.sum']) cpSync(join('compat/go', file), join(place.project, file));
  write(place, 'orders_test.go', firstExample('docs/go.md', 'go'));
  const installed = `gzip --fast third_party/*-linux-x64 && (HOME=$PWD; ${ofTeams(/mkdir .*/)}) && PATH=$PWD/.local/bin:$PATH`;
  check('Go, with the executable', `${installed} && ${firstExample('docs/go.md', 'sh')}`, place);
  check('Go, with the npm package', ofTeams(/npx .*/), place);
}

const PARTS: Readonly<Record<string, (place: Place) => void>> = { prerequisites, node, python, java, other, git, files };

for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(PARTS)) {
  await checks.inFolder(name, (folder) => {
    const part = PARTS[name];
    if (part === undefined) throw new Error(`${name} is not one of ${Object.keys(PARTS).join(', ')}`);
    part(placeIn(folder));
  });
}
checks.end();
