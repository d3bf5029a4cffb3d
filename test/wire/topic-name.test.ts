import { expect } from 'chai';
import { findTopicNameError } from '../../src/wire/topic-name.ts';

describe('topic names', () => {
  it('have up to 249 letters, digits, dots, underscores and hyphens', () => {
    for (const name of ['a'.repeat(249), '...', 'aZ0._-']) expect(findTopicNameError(name), name).to.equal(null);
  });

  it('are otherwise refused with the reason', () => {
    expect(findTopicNameError('')).to.equal('Topic name is invalid: the empty string is not allowed');
    for (const name of ['.', '..']) expect(findTopicNameError(name)).to.include(`'${name}' is not allowed`);
    expect(findTopicNameError('a'.repeat(250))).to.include('max allowed length 249');
    expect(findTopicNameError('a/b')).to.include('other than ASCII alphanumerics');
  });
});
