/** Builds a Maven repository with the library for Java, which contains the portable script, and with a jar for each executable. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { strToU8, unzipSync, zipSync } from 'fflate';
import type { Script } from '../binary/script.ts';
import { LIBATOMIC } from '../image/library-path.ts';
import { NOTICES } from '../notices.ts';
import { factsOf } from './archives.ts';
import { DATE, type PackagedExecutable } from './packaged-executable.ts';

const SOURCE = 'clients/java';
const EXECUTABLE = 'blumfeld-executable';
const OWN_VERSION = /(?<=<artifactId>blumfeld<\/artifactId>\s*<version>)[^<]+/;
/** The library looks for the script in this folder of the class path. */
const SCRIPT = 'blumfeld/javascript';

/**
 * The jars with sources and Javadoc, which Maven Central requires. Maps the Maven goal that builds
 * a jar to the end of its file name.
 */
export const DOCUMENTATION = { 'source:jar-no-fork': '-sources.jar', 'javadoc:jar': '-javadoc.jar' };

/** How Maven recognizes each platform. */
const SYSTEMS: Readonly<Record<string, string>> = {
  'linux-x64': '<name>linux</name><arch>amd64</arch>',
  'linux-arm64': '<name>linux</name><arch>aarch64</arch>',
  'macos-arm64': '<family>mac</family><arch>aarch64</arch>',
  'windows-x64': '<family>windows</family><arch>amd64</arch>',
};

/** Writes the repository into the folder `destination`. `attached` are further jars, such as `DOCUMENTATION`. */
export function buildJavaPackages(
  destination: string,
  version: string,
  script: Script,
  executables: readonly Omit<PackagedExecutable, 'xz'>[],
  attached: Readonly<Record<string, string>> = {},
): void {
  const source = readFileSync(join(SOURCE, 'pom.xml'), 'utf8');
  const [sourceVersion = ''] = OWN_VERSION.exec(source) ?? [];
  const pom = source.replace(OWN_VERSION, version);
  const [, group = ''] = /<groupId>(.*)<\/groupId>\s*<artifactId>blumfeld</.exec(pom) ?? [];
  const publish = (artifact: string, end: string, content: Uint8Array | string): void => {
    const folder = join(destination, ...group.split('.'), artifact, version);
    mkdirSync(folder, { recursive: true });
    const path = join(folder, `${artifact}-${version}${end}`);
    writeFileSync(path, content);
    for (const sum of ['md5', 'sha1']) writeFileSync(`${path}.${sum}`, createHash(sum).update(content).digest('hex'));
  };

  rmSync(join(SOURCE, 'target'), { recursive: true, force: true });
  // Names single goals, because the phase `package` would also download the libraries and plugins
  // of the tests.
  runMaven(SOURCE, 'compile', 'jar:jar', ...Object.keys(attached));
  const built = (end: string): Buffer => readFileSync(join(SOURCE, `target/blumfeld-${sourceVersion}${end}`));
  for (const end of Object.values(attached)) publish('blumfeld', end, built(end));
  const library = {
    ...unzipSync(built('.jar')),
    'META-INF/LICENSE': readFileSync('LICENSE'),
    [`META-INF/${NOTICES}`]: script.notices,
    [`${SCRIPT}/blumfeld.properties`]: strToU8(factsOf(script.content, version)),
    [`${SCRIPT}/blumfeld.cjs`]: script.content,
  };
  publish('blumfeld', '.jar', zipSync(library, { mtime: DATE }));
  publish('blumfeld', '.pom', executables.length === 0 ? pom : withExecutable(pom, group, version));

  publish(EXECUTABLE, '.pom', pomOfExecutables(pom, group, version));
  for (const { platform, zst, facts, notices, libatomic } of executables) {
    const folder = `blumfeld/executable/${platform}`;
    const files = {
      'META-INF/MANIFEST.MF': strToU8(`Manifest-Version: 1.0\r\nAutomatic-Module-Name: io.blumfeld.executable\r\n\r\n`),
      'META-INF/LICENSE': readFileSync('LICENSE'),
      [`META-INF/${NOTICES}`]: notices,
      [`${folder}/blumfeld.properties`]: strToU8(facts),
      [`${folder}/blumfeld.zst`]: zst,
      ...(libatomic && { [`${folder}/${LIBATOMIC}`]: libatomic }),
    };
    publish(EXECUTABLE, `-${platform}.jar`, zipSync(files, { level: 0, mtime: DATE }));
  }
}

/** Copies the packages from `repository` to the local repository. Only Maven knows where the user's settings put it. */
export function installJavaPackages(repository: string, version: string, platform: string | undefined): void {
  const install = (artifact: string, end: string, ...options: string[]): void => {
    const start = `io/blumfeld/${artifact}/${version}/${artifact}-${version}`;
    runMaven(repository, 'install:install-file', `-Dfile=${start}${end}`, `-DpomFile=${start}.pom`, ...options);
  };
  if (platform !== undefined) {
    install(EXECUTABLE, `-${platform}.jar`, `-Dclassifier=${platform}`, '-Dpackaging=jar');
    install(EXECUTABLE, '.pom');
  }
  install('blumfeld', '.jar');
}

/**
 * Maven always prints escape codes at its end, so its output is shown only if it fails. On Windows, only a shell can run `mvn`,
 * so the arguments must not need quotes.
 */
function runMaven(folder: string, ...args: string[]): void {
  const command = ['mvn --quiet --batch-mode', ...args].join(' ');
  const { status, error, stdout, stderr } = spawnSync(command, { cwd: folder, encoding: 'utf8', shell: true });
  if (status !== 0) throw new Error(`${command} failed in ${folder}: ${error?.message ?? stdout + stderr}`);
}

/** Adds the executables to the published dependencies. In a checkout, `BLUMFELD_EXECUTABLE` takes their place. */
function withExecutable(pom: string, group: string, version: string): string {
  const dependency = `    <dependency>
      <groupId>${group}</groupId>
      <artifactId>${EXECUTABLE}</artifactId>
      <version>${version}</version>
      <type>pom</type>
    </dependency>
`;
  return pom.replace(/^ {2}<dependencies>\n/m, (start) => `${start}${dependency}`);
}

/**
 * Returns a POM whose profiles select the executable for the user's system. Only Maven supports
 * such dependencies.
 */
function pomOfExecutables(pom: string, group: string, version: string): string {
  const common = ['url', 'licenses', 'developers', 'scm'].flatMap(
    (name) => new RegExp(`^ {2}<${name}>[^]*?</${name}>\\n`, 'm').exec(pom)?.[0] ?? [],
  );
  const profiles = Object.entries(SYSTEMS).map(
    ([platform, system]) => `    <profile>
      <id>${platform}</id>
      <activation><os>${system}</os></activation>
      <dependencies>
        <dependency>
          <groupId>${group}</groupId>
          <artifactId>${EXECUTABLE}</artifactId>
          <version>${version}</version>
          <classifier>${platform}</classifier>
        </dependency>
      </dependencies>
    </profile>
`,
  );
  return `<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>${group}</groupId>
  <artifactId>${EXECUTABLE}</artifactId>
  <version>${version}</version>
  <packaging>pom</packaging>
  <name>Blumfeld's executables</name>
  <description>The executable that the library blumfeld starts, for each system.</description>
${common.join('')}  <profiles>
${profiles.join('')}  </profiles>
</project>
`;
}
