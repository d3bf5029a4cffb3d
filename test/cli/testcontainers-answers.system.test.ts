/** `--testcontainers` without an engine, against the answers that `compat/run testcontainers api` has recorded from Docker. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { removeFolder, temporaryFolder } from '../../compat/temporary-folder.ts';
import { type Answer, findFault, tell } from '../../compat/testcontainers/api/answers.ts';
import { STORIES } from '../../compat/testcontainers/api/stories.ts';
import { type DockerApi, openDockerApi } from '../support/docker-api.ts';
import { CHECKOUT } from '../support/locations.ts';

const RECORDS = readFileSync(join(CHECKOUT, 'test/fixtures/docker-answers.jsonl'), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as [story: string, route: string, answer: Answer]);

describe('--testcontainers answers as Docker does', function () {
  this.timeout(120_000);
  let folder: string;
  let docker: DockerApi;

  beforeEach(async () => {
    folder = temporaryFolder('tc');
    docker = await openDockerApi(folder);
  });

  afterEach(async () => {
    await docker.end();
    removeFolder(folder);
  });

  for (const [story, steps] of Object.entries(STORIES)) {
    it(story, async () => {
      const records = RECORDS.filter(([name]) => name === story);
      const recordedRoutes = records.map(([, route]) => route);
      expect(recordedRoutes, 'RECORD=1 compat/run testcontainers api').to.deep.equal(steps.map(({ route }) => route));

      const answers = await tell(docker.socketPath, steps);
      const faults = steps.flatMap((step, index) => {
        const fault = findFault(step, records[index]?.[2], answers[index]);
        return fault === undefined ? [] : `${index + 1}: ${step.route}\n${fault}`;
      });
      expect(faults.length, faults.join('\n')).to.equal(0);
    });
  }
});
