/** Builds a Maven repository with the library for Java, and with a jar for each executable. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { strToU8, zipSync } from 'fflate';
import { NOTICES } from '../notices.ts';
import { DATE, type PackagedExecutable } from './packaged-executable.ts';

const SOURCE = 'clients/java';
const EXECUTABLE = 'blumfeld-executable';

/** How Maven recognizes each platform. */
const SYSTEMS: Readonly<Record<string, string>> = {
  'linux-x64': '<name>linux</name><arch>amd64</arch>',
  'linux-arm64': '<name>linux</name><arch>aarch64</arch>',
  'macos-arm64': '<family>mac</family><arch>aarch64</arch>',
  'windows-x64': '<family>windows</family><arch>amd64</arch>',
};

/** Writes the repository into the folder `destination`. */
export function buildJavaPackages(
  destination: string,
  version: string,
  executables: readonly Omit<PackagedExecutable, 'xz'>[],
): void {
  const pom = readFileSync(join(SOURCE, 'pom.xml'), 'utf8');
  const [, group = ''] = /<groupId>(.*)<\/groupId>\s*<artifactId>blumfeld</.exec(pom) ?? [];
  const publish = (artifact: string, end: string, content: Uint8Array | string): void => {
    const folder = join(destination, ...group.split('.'), artifact, version);
    mkdirSync(folder, { recursive: true });
    const path = join(folder, `${artifact}-${version}${end}`);
    writeFileSync(path, content);
    for (const sum of ['md5', 'sha1']) writeFileSync(`${path}.${sum}`, createHash(sum).update(content).digest('hex'));
  };

  runMaven(SOURCE, 'clean', 'package', '-Dmaven.test.skip=true');
  for (const end of ['.jar', '-sources.jar', '-javadoc.jar'])
    publish('blumfeld', end, readFileSync(join(SOURCE, `target/blumfeld-${version}${end}`)));
  publish('blumfeld', '.pom', withExecutable(pom, group, version));

  publish(EXECUTABLE, '.pom', pomOfExecutables(pom, group, version));
  for (const { platform, zst, facts, notices } of executables) {
    const folder = `blumfeld/executable/${platform}`;
    const files = {
      'META-INF/MANIFEST.MF': strToU8(`Manifest-Version: 1.0\r\nAutomatic-Module-Name: io.blumfeld.executable\r\n\r\n`),
      'META-INF/LICENSE': readFileSync('LICENSE'),
      [`META-INF/${NOTICES}`]: notices,
      [`${folder}/blumfeld.properties`]: strToU8(facts),
      [`${folder}/blumfeld.zst`]: zst,
    };
    publish(EXECUTABLE, `-${platform}.jar`, zipSync(files, { level: 0, mtime: DATE }));
  }
}

/** Copies the packages from `repository` to the local repository. Only Maven knows where the user's settings put it. */
export function installJavaPackages(repository: string, version: string, platform: string): void {
  const install = (artifact: string, end: string, ...options: string[]): void => {
    const start = join(repository, 'io/blumfeld', artifact, version, `${artifact}-${version}`);
    runMaven(repository, 'install:install-file', `-Dfile=${start}${end}`, `-DpomFile=${start}.pom`, ...options);
  };
  install(EXECUTABLE, `-${platform}.jar`, `-Dclassifier=${platform}`, '-Dpackaging=jar');
  install(EXECUTABLE, '.pom');
  install('blumfeld', '.jar');
}

/** Maven always prints escape codes at its end, so its output is shown only if it fails. */
function runMaven(folder: string, ...args: string[]): void {
  const maven = spawnSync('mvn', ['--quiet', '--batch-mode', ...args], { cwd: folder, encoding: 'utf8' });
  if (maven.status !== 0) throw new Error(`mvn ${args.join(' ')} failed in ${folder}: ${maven.error?.message ?? maven.stdout}`);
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

/** The dependencies of this POM depend on the user's system. Only Maven supports this. */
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
