import { expect } from 'chai';
import { Loggers } from '../../src/broker/loggers.ts';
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

  it('escapes all control characters, in the sentence and in facts of any type', () => {
    const all = Array.from({ length: 0x2100 }, (_unused, code) => String.fromCodePoint(code));
    const control = /[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/u;
    for (const character of all.filter((one) => control.test(one))) {
      const id = `a${character}b`;
      let line = '';
      createLogger(new VirtualClock(), (text) => void (line = text)).warn(id, { id, list: [id], error: new Error(id) });
      expect(line.slice(0, -1)).not.to.match(control);
      expect(JSON.parse(/ id=(\S+)/.exec(line)?.[1] ?? '')).to.equal(id);
    }
  });

  it('of a program gets escaped sentences, and unchanged facts', () => {
    const calls: unknown[] = [];
    const note = (...call: unknown[]): void => void calls.push(call);
    const log = { error: note, warn: note, info: note, debug: note };
    new Loggers(log, 'warn').getLogger('kafka.server.BrokerServer').warn('client ä\0', { clientId: 'ä\0' });
    expect(calls).to.deep.equal([['client ä\\x00', { clientId: 'ä\0' }]]);
  });
});
