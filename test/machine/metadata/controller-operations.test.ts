/** Registrations of controllers. */
import { expect } from 'chai';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { Cluster } from './cluster.ts';

describe('a single controller', () => {
  it('cannot unregister itself, whether it is registered or not', () => {
    const cluster = new Cluster();
    const unregister = (controllerId: number) => cluster.perform('unregisterController', { controllerId }).error;
    expect([unregister(1), unregister(7)]).to.deep.equal([ErrorCode.INVALID_REQUEST, ErrorCode.CONTROLLER_ID_NOT_REGISTERED]);
    cluster.perform('registerController', { controllerId: 1, endpoints: [] });
    expect(unregister(1)).to.equal(ErrorCode.INVALID_REQUEST);
  });

  it('registers others from metadata.version 15 on, and unregisters them from 33 on', () => {
    const cluster = new Cluster({ elr: false });
    const at = (level: number) => cluster.finalize('metadata.version', level);
    const errors = [ErrorCode.UNSUPPORTED_VERSION, ErrorCode.NONE];
    expect([14, 15].map((level) => at(level).perform('registerController', { controllerId: 2, endpoints: [] }))).to.deep.equal(
      errors,
    );
    expect([32, 33].map((level) => at(level).perform('unregisterController', { controllerId: 2 }).error)).to.deep.equal(errors);
    expect(cluster.image.controllers.size).to.equal(0);
  });
});
