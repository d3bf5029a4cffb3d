/**
 * Builds the image on a base image with bash, glibc and the usual tools, for machines without apt and for users with their own
 * base image.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ContainerConfig } from './archive.ts';
import type { Layer } from './layer.ts';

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
    `FROM ${base}`,
    'USER root',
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
