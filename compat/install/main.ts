/**
 * Follows each row of the README's section "Install", and each line of docs/teams.md, from a fresh clone to a first passing test.
 * `node build/compat/install/main.js [PART ...]`
 */
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { listFolder } from '../../packaging/folders.ts';
import { gitIn } from '../../test/support/git.ts';
import {
  check,
  checks,
  ciJob,
  firstExample,
  forgetJavaPackages,
  GRADLE_LINES,
  GRADLE_TEST,
  gradleBuildWith,
  JAVA_PAGE,
  MAVEN_LINES,
  MAVEN_TEST,
  npm12,
  ofTeams,
  type Place,
  placeIn,
  pomWith,
  PYTHON_PAGE,
  withPrograms,
  write,
} from './place.ts';
import { teams } from './teams.ts';

const RELEASE = 'build/release';

const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
const ofReference = (pattern: RegExp): string => ofTeams(pattern, 'docs/reference/teams.md');

/** Returns the command of a row in the README's table. */
function installCommand(row: string, { checkout }: Place): string {
  const command = new RegExp(`^\\| ${row} \\| \`(.+?)\` \\|`, 'm').exec(readFileSync('README.md', 'utf8'))?.[1];
  if (command === undefined) throw new Error(`README.md has no install command for ${row}`);
  return command.replaceAll('CHECKOUT', checkout);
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
  check('the command for Java names a missing compiler', `JAVA_HOME=$PWD/jre ${java}`, place, 'install a JDK 25');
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

function checkGradle(name: string, documented: string, place: Place): void {
  write(place, 'build.gradle', gradleBuildWith(documented));
  check(name, GRADLE_TEST, place);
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
  write(place, 'go.mod', 'module example\n\ngo 1.27\n');
  write(place, 'internal/broker/broker_test.go', test);
  check('any other language: a first test in a sub-package of Go', 'go test ./...', place);
}

function checkNodeOfTeams(way: string, dependency: string, place: Place): void {
  const manifest = `{ "scripts": { "test": "node --test" }, "devDependencies": { ${dependency}, "kafkajs": "2.2.4" } }`;
  write(place, 'package.json', manifest);
  write(place, 'orders.test.mjs', firstExample('docs/node.md', 'js'));
  // npm warns of each script that builds a package from a git URL, and npm 12 of unknown lines in the user's .npmrc.
  const warnings = dependency.includes('git+')
    ? "grep -Ev 'install-scripts|Unknown user config' log | grep -qi warn"
    : 'grep -qi warn log';
  check(`Node.js, ${way}: npm install, without a warning`, `npm install > log 2>&1 && ! ${warnings} || ! cat log`, place);
  check(`Node.js, ${way}: the CI job`, ciJob(), place);
}

function checkPythonOfTeams(way: string, dependency: string, place: Place): void {
  execFileSync('python3', ['-m', 'venv', join(place.project, 'venv')]);
  write(place, 'requirements.txt', `${dependency}\npytest\nconfluent-kafka\n`);
  write(place, 'test_orders.py', firstExample(PYTHON_PAGE, 'python'));
  check(`Python, ${way}: the CI job`, 'pip install -r requirements.txt && pytest', place);
}

function git(place: Place): void {
  const inClone = gitIn(place.checkout);
  // pip clones with a filter. From a shallow repository, git then starts fetches without end, so the history begins here.
  rmSync(join(place.checkout, '.git'), { recursive: true });
  inClone('init');
  inClone('add', '--force', '.');
  inClone('commit', '--message', 'release');
  inClone('tag', '--force', `v${version}`);
  inClone('commit', '--allow-empty', '--message', 'next');
  const next = inClone('rev-parse', 'HEAD').toString().trim();
  const pinned = (line: RegExp, commit = `v${version}`): string =>
    ofReference(line).replace('URL', `file://localhost${place.checkout}`).replace('COMMIT', commit);
  checkPythonOfTeams('from a git URL', pinned(/blumfeld @ git.*/), place);
  checkPythonOfTeams('from another commit', pinned(/blumfeld @ git.*/, next), place);
  check('pip has the other commit', `pip show blumfeld | grep -F 'Version: ${version}+g${next.slice(0, 7)}'`, place);

  write(place, '.npmrc', ofReference(/allow-git.*/));
  checkNodeOfTeams('from a git URL, with npm 12', pinned(/"blumfeld": "git.*/), withPrograms(place, npm12()));
  const isRelease = `test "$(npx --no-install blumfeld --version)" = 'blumfeld ${version}'`;
  check('a build of the tag calls itself the release', isRelease, place);
  check('Node.js, the update to another commit', pinned(/npm install --save-dev "git.*/, next), place);
  check('npm has the other commit', `npx --no-install blumfeld --version | grep ${next.slice(0, 7)}`, place);
}

function files(place: Place): void {
  const builtAtMs = statSync(join(RELEASE, 'SHA256SUMS'), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  if (builtAtMs < statSync('build/bin/main.cjs').mtimeMs) execFileSync('make', ['release'], { stdio: 'inherit' });
  for (const name of listFolder(RELEASE).filter((one) => one !== 'maven'))
    cpSync(join(RELEASE, name), join(place.project, 'third_party', name));
  check('the checksums of the release', 'cd third_party && sha256sum --check SHA256SUMS', place);
  checkNodeOfTeams('from a file', ofReference(/"blumfeld": "file:.*/), place);
  checkPythonOfTeams('from a file', ofReference(/\.\/.*\.whl/), place);
  const ownWheel = 'pip install --force-reinstall third_party/*manylinux*"$(uname -m)".whl && PATH=$PWD/venv/bin pytest';
  check('Python, from the wheel for this system, without Node.js', ownWheel, place);

  write(place, 'pom.xml', pomWith(ofTeams(MAVEN_LINES).replace('VERSION', version)));
  write(place, 'src/test/java/OrdersTest.java', firstExample(JAVA_PAGE, 'java'));
  forgetJavaPackages();
  check('Java, from a file: the CI job', `unzip -q -d third_party third_party/*-maven.zip && ${MAVEN_TEST}`, place);
  // Otherwise, Gradle could find the library among Maven's downloads.
  forgetJavaPackages();
  checkGradle('Java, from a file: Gradle', ofTeams(GRADLE_LINES).replace('VERSION', version), place);

  for (const file of ['go.mod', 'go.sum']) cpSync(join('compat/go', file), join(place.project, file));
  write(place, 'orders_test.go', firstExample('docs/go.md', 'go'));
  const installed = `(HOME=$PWD; ${ofReference(/mkdir .*/)}) && PATH=$PWD/.local/bin:$PATH`;
  check('Go, with the executable', `${installed} && ${firstExample('docs/go.md', 'sh')}`, place);
  check('Go, with the npm package', ofTeams(/npx .*/), place);
}

const PARTS: Readonly<Record<string, (place: Place) => void>> = { prerequisites, node, python, java, other, teams, git, files };

for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(PARTS)) {
  await checks.inFolder(name, (folder) => {
    const part = PARTS[name];
    if (part === undefined) throw new Error(`${name} is not one of ${Object.keys(PARTS).join(', ')}`);
    part(placeIn(folder));
  });
}
checks.end();
