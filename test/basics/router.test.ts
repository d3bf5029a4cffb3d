import { expect } from 'chai';
import { decodePathSegment, createRouter } from '../../src/basics/router.ts';

describe('a router', () => {
  const routes = [
    { method: 'GET', path: 'topics/all' },
    { method: 'GET', path: 'topics/{topic}' },
    { method: 'DELETE', path: 'topics/{topic}' },
  ];
  const router = createRouter(routes, {
    getPathTemplate: ({ path }) => path.split('/'),
    parseParameter: (part) => (part === '' ? undefined : decodePathSegment(part, (message) => new Error(message))),
    createError: (allowed) => new Error(`allowed: [${allowed.join()}]`),
  });
  const find = (method: string, path: string) => router(method, path.split('/'));

  it('finds the first route that matches, and its parameters', () => {
    expect(find('GET', 'topics/all')).to.deep.equal({ route: routes[0], parameters: {} });
    expect(find('DELETE', 'topics/a%2Fb')).to.deep.equal({ route: routes[2], parameters: { topic: 'a/b' } });
  });

  it('routes HEAD like GET', () => {
    expect(find('HEAD', 'topics/orders').route).to.equal(routes[1]);
  });

  it('tells a wrong method from an unknown path', () => {
    expect(() => find('PUT', 'topics/orders')).to.throw('allowed: [GET,DELETE]');
    for (const path of ['groups/all', 'topics', 'topics/', 'topics/orders/'])
      expect(() => find('GET', path)).to.throw('allowed: []');
  });

  it('refuses an invalid escape', () => {
    expect(() => find('GET', 'topics/100%')).to.throw('100% is not valid in a URL');
  });
});
