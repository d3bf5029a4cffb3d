import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { mergeScrapes } from '../../src/metrics/merging.ts';
import { samplesOf, valueOf } from '../support/scraped.ts';

describe('/metrics', () => {
  it('returns metrics in the format of Prometheus', async () => {
    await using broker = await Broker.start({ port: 0, control: true, topics: { orders: 2 } });
    const response = await fetch(`${broker.controlUrl}/metrics`);
    expect([response.status, response.headers.get('content-type')]).to.deep.equal([
      200,
      'text/plain; version=0.0.4; charset=utf-8',
    ]);
    expect(valueOf(samplesOf(await response.text()), 'kafka_server_replicamanager_leadercount')).to.equal(2);
    const headers = { accept: 'application/openmetrics-text; version=1.0.0' };
    const open = await fetch(`${broker.controlUrl}/metrics`, { headers });
    expect(open.headers.get('content-type')).to.equal('application/openmetrics-text; version=1.0.0; charset=utf-8');
    expect(await open.text()).to.match(/\n# EOF\n$/);
  });

  it('merges the same text wherever the network has split the responses', () => {
    const text = '# HELP a A\n# TYPE a gauge\na 10\n# HELP b B\n# TYPE b gauge\nb{c="#"} 20\n# EOF\n';
    const mergedText =
      '# HELP a A\n# TYPE a gauge\na{broker="7"} 10\na{broker="8"} 10\n' +
      '# HELP b B\n# TYPE b gauge\nb{c="#",broker="7"} 20\nb{c="#",broker="8"} 20\n# EOF\n';

    for (let i = 0; i < text.length; i++) {
      const scrape = { contentType: 'text/plain', chunks: [text.slice(0, i), text.slice(i)] };
      expect([...mergeScrapes([scrape, scrape], [7, 8]).chunks].join(''), `split at ${i}`).to.equal(mergedText);
    }
  });

  it('labels each sample of a cluster with its broker', () => {
    const head = '# HELP a It\n# TYPE a gauge\n';
    const of = (value: number) => ({ contentType: 'x', chunks: [`${head}a ${value}\na{b="} 1"} ${value}\n`, '# EOF\n'] });
    expect([...mergeScrapes([of(1), of(2)], [7, 8]).chunks].join('')).to.equal(
      `${head}a{broker="7"} 1\na{b="} 1",broker="7"} 1\na{broker="8"} 2\na{b="} 1",broker="8"} 2\n# EOF\n`,
    );
  });
});
