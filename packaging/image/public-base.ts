/**
 * Builds the image on a base image with bash, glibc and the usual tools, for machines without apt and for users with their own
 * base image.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ContainerConfig } from './archive.ts';
import type { Layer } from './layer.ts';
import { LIBATOMIC } from './library-path.ts';

export const USUAL_BASE = 'debian:stable-slim';

/** Returns whether `docker build` succeeded. `layers` do not include system files. */
export function buildOn(
  base: string,
  names: readonly string[],
  layers: readonly Layer[],
  config: ContainerConfig,
  folder: string,
): boolean {
  mkdirSync(folder, { recursive: true });
  const files = layers.map(({ blob }, i) => {
    writeFileSync(join(folder, `${i}.tar.gz`), blob);
    return `${i}.tar.gz`;
  });
  writeFileSync(join(folder, 'Dockerfile'), dockerfileOf(base, files, config));
  const tags = names.flatMap((name) => ['--tag', name]);
  return spawnSync('docker', ['build', ...tags, folder], { stdio: 'inherit' }).status === 0;
}

export function dockerfileOf(base: string, files: readonly string[], config: ContainerConfig): string {
  const { Healthcheck: health } = config;
  const seconds = (nanoseconds: number): string => `${Math.ceil(nanoseconds / 1_000_000_000)}s`;
  return [
    // Node.js needs libatomic, which few images have. The base may lack apt, and so may this machine.
    `FROM ${USUAL_BASE} AS gcc`,
    'RUN apt-get update && apt-get install -y libatomic1 && ' +
      `cp /usr/lib/*-linux-gnu/${LIBATOMIC} /usr/share/doc/libatomic1/copyright /usr/share/common-licenses/GPL-3 /opt`,
    `FROM ${base}`,
    'USER root',
    `COPY --from=gcc /opt/${LIBATOMIC} /usr/local/bin/`,
    'COPY --from=gcc /opt/copyright /opt/GPL-3 /usr/share/doc/libatomic/',
    ...files.map((file) => `ADD ${file} /`),
    ...config.Env.map((variable) => `ENV ${variable}`),
    ...Object.entries(config.Labels).map(([label, value]) => `LABEL ${label}=${JSON.stringify(value)}`),
    ...Object.keys(config.ExposedPorts).map((port) => `EXPOSE ${port}`),
    `HEALTHCHECK --interval=${seconds(health.Interval)} --timeout=${seconds(health.Timeout)} --start-period=${seconds(health.StartPeriod)} CMD ${JSON.stringify(health.Test.slice(1))}`,
    `WORKDIR ${config.WorkingDir}`,
    `USER ${config.User}`,
    `CMD ${JSON.stringify(config.Cmd)}`,
    '',
  ].join('\n');
}
