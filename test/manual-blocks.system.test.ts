/** Each code block of the manual is run, checked against the package, or a sample of output. */
import { expect } from 'chai';
import { listManualPages, parseExamples, readManualPage } from './support/examples.ts';
import { checkBlock } from './support/manual-facts.ts';
import { needsLinux } from './support/skips.ts';

describe('The code blocks of the manual', function () {
  this.timeout(60_000);
  beforeEach(function () {
    needsLinux(this, 'Bash 4 lists the commands of a block');
  });

  for (const page of listManualPages(undefined)) {
    const blocks = parseExamples(page, readManualPage(page, undefined));
    for (const block of blocks) it(`${block.place} agrees with the package`, () => checkBlock(block));
  }

  for (const [opening, text, mistake] of [
    ['text', 'blumfeld start', 'run or checked'],
    ['yaml', 'services: {}', 'run or checked'],
    ['sh checked', 'ls', 'run or checked'],
    ['sh compat/quorum', 'ls', 'compat/quorum reads this page'],
    ['sh checked', 'blumfeld strat', 'no command strat'],
    ['sh checked', 'ls | blumfeld run --strict -- npm test', "Unknown option '--strict'"],
    ['sh checked', 'blumfeld consume orders --max many', 'many'],
    ['sh checked', 'blumfeld topic make orders', 'make'],
    ['sh checked', 'npx blumfeld start', '--no-install'],
    ['sh checked', 'kafka-topics.sh --zookeeper localhost:2181', 'zookeeper'],
    ['sh checked', 'make imag', 'imag'],
    ['sh checked', 'node CHECKOUT/clients/packs.mjs', 'packs'],
    ['sh checked', 'docker run -e BLUMFELD_PUBLISH=a blumfeld', 'BLUMFELD_PUBLISH'],
    ['python checked', 'KafkaContainer("blumfeld:7.9.0")', '7.9.0'],
    ['java checked', 'Blumfeld.broker().topic("a", 1).begin();', 'begin'],
    ['js checked', "import { getKafka } from 'blumfeld/jest';", 'getKafka'],
    ['jsonc project', '{ "prot": 9092 }', 'prot'],
    ['properties broker', 'log.dirz=data', 'log.dirz'],
    ['yaml compose', 'services: { a: { image: blumfeld, environment: { KAFKA_LISTENER: x } } }', 'KAFKA_LISTENER'],
    ['yaml workflow', '- uses: actions/checkout@v4', 'checkout@v4'],
    ['yaml workflow', '- { uses: actions/setup-node@v7, with: { node-version: 22 } }', 'node-version'],
    ['yaml workflow', '- uses: actions/setup-java@v6', 'java-version'],
  ])
    it(`refuse this block of ${opening}: ${text}`, () => {
      const blocks = parseExamples('docs/new.md', `\`\`\`${opening}\n${text}\n\`\`\`\n`);
      expect(() => blocks.forEach(checkBlock)).to.throw(mistake);
    });
});
