/** Runs the release's tests for Java and Python with today's libraries, which start today's command. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { listFolder } from '../../packaging/folders.ts';
import { changedPaths, extract, type FileRun, git, releasedPaths, type Suite, type TestFile } from './release.ts';

const JAVA_TESTS = 'clients/java/src/test';
const PYTHON_TESTS = 'clients/python/tests';
const PYTHON_PAGES = ['clients/python/README.md', 'docs/reference/python.md'];
const FIXTURE_RULES = 'test/fixtures/fixture-rules.json';
const INTERNAL = ['JsonTest.java', 'BrokerProcessTest.java', 'test_executable.py'];

const get = (...args: readonly string[]): string => execFileSync('compat/get', args, { encoding: 'utf8' }).trim();

export function javaSuite(commit: string, work: string): Suite {
  const project = join(work, 'clients/java');
  return {
    files: filesOf(commit, JAVA_TESTS, /Test\.java$/, /@\w*Test\b.*?void (\w+)/gs),
    prepare(paths) {
      get('debian', 'javac', 'mvn');
      extract(commit, work, JAVA_TESTS, FIXTURE_RULES, ...INTERNAL.map((name) => `:!*/${name}`));
      cpSync('clients/java/src/main', join(project, 'src/main'), { recursive: true });
      // A released program may use a member that is now deprecated.
      writeFileSync(join(project, 'pom.xml'), readFileSync('clients/java/pom.xml', 'utf8').replace('<arg>-Werror</arg>', ''));
      const classes = paths.map((path) => basename(path, '.java'));
      const args = ['--batch-mode', '--quiet', '-DargLine=-XX:TieredStopAtLevel=1', `-Dtest=${classes.join(',')}`, 'test'];
      const output = outputOf('mvn', args, project, { MAVEN_OPTS: `${process.env['MAVEN_OPTS'] ?? ''} -XX:TieredStopAtLevel=1` });
      return (path) => resultsIn(join(project, 'target/surefire-reports'), `TEST-io.blumfeld.${basename(path, '.java')}`, output);
    },
  };
}

export function pythonSuite(commit: string, work: string): Suite {
  const files = filesOf(commit, PYTHON_TESTS, /\/test_\w+\.py$/, /^(?: {4})?(?:async )?def (test_\w+)/gm);
  const withPages = (file: TestFile): TestFile => ({
    ...file,
    isUnchanged: () => file.isUnchanged() && changedPaths(commit, ...PYTHON_PAGES).length === 0,
  });
  return {
    files: files.map((file) => (file.path.endsWith('/test_readme.py') ? withPages(file) : file)),
    prepare() {
      const python = get('python', 'compat/testing/python/requirements.txt');
      extract(commit, work, PYTHON_TESTS, FIXTURE_RULES, 'clients/python/pyproject.toml', ...PYTHON_PAGES);
      const variables = {
        PYTHONDONTWRITEBYTECODE: '1',
        PYTHONPATH: resolve('clients/python/src'),
        PYTEST_PLUGINS: 'blumfeld.pytest_plugin',
      };
      return (path) => {
        const report = join(work, `${basename(path)}.xml`);
        const args = ['-m', 'pytest', '-q', '--tb=short', '-p', 'no:blumfeld', `--junit-xml=${report}`, path];
        return resultsIn(work, basename(path), outputOf(python, args, work, variables));
      };
    },
  };
}

/** All other files of the folder are support files. `test` captures the name of a test. */
function filesOf(commit: string, folder: string, testFile: RegExp, test: RegExp): TestFile[] {
  const changed = changedPaths(commit, folder);
  return releasedPaths(commit, folder)
    .filter((path) => testFile.test(path))
    .map((path) => {
      const text = git('show', `${commit}:${path}`);
      const tests = [...text.matchAll(test)];
      const hasOtherRules = text.includes(FIXTURE_RULES) && changedPaths(commit, FIXTURE_RULES).length > 0;
      return {
        path,
        declared: tests.length,
        leftOut: INTERNAL.includes(basename(path))
          ? tests.map(([, title = '']) => ({ title, reason: 'calls internal functions' }))
          : [],
        isUnchanged: () => !hasOtherRules && changed.every((other) => other !== path && testFile.test(other)),
      };
    });
}

function outputOf(program: string, args: readonly string[], cwd: string, variables: NodeJS.ProcessEnv): string {
  const env = { ...process.env, ...variables, BLUMFELD_EXECUTABLE: resolve('build/bin/main.cjs') };
  const { stdout, stderr, error } = spawnSync(program, args, { cwd, env, encoding: 'utf8', maxBuffer: Infinity });
  if (error !== undefined) throw error;
  return stdout + stderr;
}

/** Reads the reports of a file in JUnit's XML. A nested class may have its own. */
function resultsIn(folder: string, stem: string, output: string): FileRun {
  const names = existsSync(folder) ? listFolder(folder) : [];
  const reports = names.filter((name) => name === `${stem}.xml` || name.startsWith(`${stem}$`));
  if (reports.length === 0) return { results: [{ name: 'runs to its end', fault: output }], skipped: [] };
  const cases = reports.flatMap((name) => readFileSync(join(folder, name), 'utf8').split('<testcase').slice(1));
  const nameOf = (text: string): string => / name="([^"]*)"/.exec(text)?.[1] ?? '';
  const results = cases
    .filter((text) => !text.includes('<skipped'))
    .map((text) => ({ name: nameOf(text), fault: /<(?:failure|error)\b.*/s.exec(text)?.[0] }));
  return { results, skipped: cases.filter((text) => text.includes('<skipped')).map(nameOf) };
}
