/**
 * Runs the cases with the packed package.
 * `node build/compat/applications/main.js NODE FOLDER_OF_CONFLUENTS_CLIENT`
 */
import { execSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Checks } from '../checks.ts';
import { checkApplications } from './cases.ts';

const PACKAGES = [
  '@nestjs/common@11',
  '@nestjs/core@11',
  '@nestjs/microservices@11',
  'jest@30',
  'jest-environment-jsdom@30',
  'kafkajs@2.2.4',
  'mocha@11',
  'vitest@4',
];

const [nodePath = process.execPath, confluentFolder = ''] = process.argv.slice(2);
const checks = new Checks();

await checks.inFolder('the package is installed', (project) => {
  writeFileSync(join(project, 'package.json'), '{ "private": true }\n');
  execSync(`npm pack --silent --pack-destination '${project}'`);
  execSync(`npm install --no-fund --no-audit --loglevel=error ./blumfeld-*.tgz ${PACKAGES.join(' ')}`, { cwd: project });

  checkApplications(project, nodePath, confluentFolder, checks);
});
checks.end();
