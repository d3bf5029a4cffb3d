import { expect } from 'chai';
import {
  DIRECTORY_LOST,
  DIRECTORY_MIGRATING,
  DIRECTORY_UNASSIGNED,
  isRealDirectoryId,
  isDirectoryOnline,
  isReservedDirectoryId,
} from '../../src/wire/directory-id.ts';
import { fromHex } from '../support/wire-bytes.ts';

const idOf = (number: bigint): string => fromHex(number.toString(16).padStart(32, '0')).toString('base64url');

describe('directory ids', () => {
  const ids = [DIRECTORY_MIGRATING, DIRECTORY_UNASSIGNED, DIRECTORY_LOST, idOf(100n), idOf(101n)];

  it('are assigned unless they are special', () => {
    expect(ids.map(isRealDirectoryId)).to.deep.equal([false, false, false, true, true]);
  });

  it('are reserved below 100', () => {
    expect([0n, 99n, 100n, 2n ** 64n].map(idOf).map(isReservedDirectoryId)).to.deep.equal([true, true, false, false]);
  });

  it('are online unless they are lost or missing among the registered ones', () => {
    expect(ids.map((id) => isDirectoryOnline(id, [idOf(100n)]))).to.deep.equal([true, true, false, true, false]);
    expect(ids.map((id) => isDirectoryOnline(id, []))).to.deep.equal([true, true, false, true, true]);
  });
});
