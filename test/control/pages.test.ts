import { expect } from 'chai';
import { serveConsoleFile } from '../../src/control/pages.ts';

const FILES: Readonly<Record<string, string>> = {
  'index.html': '<!doctype html>',
  'assets/main-ABCDEFGH.js': 'start()',
  'assets/u.esm-ABCDEFGH.js': 'chart()',
};

describe('the pages of the console', () => {
  const at = (path: string) => serveConsoleFile(path, (name) => FILES[name]);

  it('are one HTML page for all URLs of the console', () => {
    for (const path of ['/', '/topics/orders', '/groups/a%2Fb', '/topics/main.js', '/assets/../index.html']) {
      const { headers, body } = at(path);
      expect(body).to.equal('<!doctype html>');
      expect(headers['content-type']).to.equal('text/html; charset=utf-8');
      expect(headers['cache-control']).to.equal('no-cache');
    }
  });

  it('run only the scripts of the broker', () => {
    expect(at('/').headers['content-security-policy'])
      .to.include("default-src 'none'; script-src 'self';")
      .and.not.include('unsafe');
  });

  it('have scripts that browsers can cache', () => {
    const { headers, body } = at('/assets/main-ABCDEFGH.js');
    expect(body).to.equal('start()');
    expect(at('/assets/u.esm-ABCDEFGH.js').body).to.equal('chart()');
    expect(headers).to.include({
      'content-type': 'text/javascript; charset=utf-8',
      'cache-control': 'max-age=31536000, immutable',
    });
  });

  it('return an error for a missing script, which an open page may request after an upgrade', () => {
    expect(() => at('/assets/main-OLDOLDOL.js')).to.throw('there is no /assets/main-OLDOLDOL.js');
  });

  it('let only the decoder compile code, and give it no network', () => {
    const { headers } = serveConsoleFile('/assets/decoder-ABCDEFGH.js', () => '');
    expect(headers['content-security-policy']).to.equal("default-src 'none'; script-src 'self' 'unsafe-eval'");
  });

  it('say in the HTML what the console of another Kafka has to hide', () => {
    const read = () => '<html >';
    expect(serveConsoleFile('/', read, { allowsChanges: false }).body).to.equal('<html data-any-kafka data-read-only >');
    expect(serveConsoleFile('/', read, { allowsChanges: true, clusters: [] }).body).to.equal(
      '<html data-any-kafka data-clusters >',
    );
    expect(serveConsoleFile('/assets/main.js', read, { allowsChanges: false }).body).to.equal('<html >');
  });
});
