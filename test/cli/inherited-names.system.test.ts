import { expect } from 'chai';
import { dumpItems } from '../../src/cli/dump/dump.ts';
import { parseStorageOptions } from '../../src/cli/kafka-storage/format-options.ts';
import { schemaTypeFromPath } from '../../src/registry/schema-files.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';

describe('the name of a member that every object inherits', () => {
  it('is no ending of a schema file', () => {
    expect(schemaTypeFromPath('x.constructor')).to.equal(undefined);
  });

  it('is no file of a data directory', () => {
    expect(() => [...dumpItems(new NodeFiles(), 'constructor')]).to.throw('OFFSET.log');
  });

  it('is an ordinary value for kafka-storage', () => {
    expect(parseStorageOptions(['-c', 'constructor']).value('config')).to.equal('constructor');
  });
});
