import { expect } from 'chai';
import { createLogger } from '../../src/server/logger.ts';
import { VirtualClock } from '../../src/world/virtual-clock.ts';

describe('A logger', () => {
  it('loses only the lines that cannot be written', () => {
    const lines: string[] = [];
    let isFull = true;
    const log = createLogger(new VirtualClock(), (line) => {
      if (isFull) throw new Error('ENOSPC: no space left on device, write');
      lines.push(line);
    });
    log.warn('lost');
    isFull = false;
    log.error('kept', { part: 'a b', count: 2 });
    expect(lines.map((line) => line.replace(/^\S+ /, ''))).to.deep.equal(['error kept part="a b" count=2\n']);
  });

  it('writes one line, even if the text of a client has line breaks', () => {
    const lines: string[] = [];
    createLogger(new VirtualClock(), (line) => void lines.push(line)).warn('refused records of client a\r\nerror forged');
    expect(lines.map((line) => line.replace(/^\S+ /, ''))).to.deep.equal([
      'warn refused records of client a\\r\\nerror forged\n',
    ]);
  });
});
