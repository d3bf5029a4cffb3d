/** Port 0 moves every port of a project, and a restart takes the same ones again. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect } from 'chai';
import { runCommand } from '../support/child-broker.ts';
import { useProjectFolder } from '../support/project-folder.ts';

describe('a project with port 0', function () {
  this.timeout(120_000);
  const { at, run, write } = useProjectFolder();

  /** Starts and stops the project's broker, and returns the ports that it has printed. */
  async function startAndStop(content: object) {
    write('order.avsc', '"string"');
    write('blumfeld.json', JSON.stringify({ port: 0, ...content }));
    const command = runCommand(['start'], { TMPDIR: at('') }, at(''));
    await command.ready;
    command.process.kill();

    const { code, stdout, stderr } = await command.ended;
    expect(code, stderr).to.equal(0);
    const ports = [...new Set(stdout.match(/(?<=[a-z]:)\d+/g))].map(Number);
    return { ports, notes: stderr.split('\n').filter((line) => line.includes('no longer free')) };
  }

  for (const [content, portCount] of [
    [{ schemas: { 'orders-value': 'order.avsc' }, forContainers: true }, 4],
    [{ schemaRegistry: 8081, control: 9070, forContainers: 'kafka:29092' }, 4],
    [{ schemaRegistry: 8081, forContainers: 'kafka:29092', brokers: 2 }, 7],
  ] as const) {
    it(`moves the ports of ${JSON.stringify(content)}, and keeps each while it is free`, async () => {
      const { ports } = await startAndStop(content);
      expect(ports).to.have.length(portCount);
      expect(ports.filter((port) => [8081, 9070, 9080, 9092, 19_092, 29_092].includes(port))).to.deep.equal([]);
      expect(await startAndStop(content)).to.deep.equal({ ports, notes: [] });

      const [takenPort, ...otherPorts] = ports;
      const server = createServer().listen(takenPort, '127.0.0.1');
      await once(server, 'listening');
      const moved = await startAndStop(content).finally(() => server.close());
      expect(moved.ports.slice(1)).to.deep.equal(otherPorts);
      expect(moved.notes.join()).to.include(`port ${takenPort} (broker`).and.include(`so this start has ${moved.ports[0]}`);

      expect(await startAndStop(content)).to.deep.equal({ ports: moved.ports, notes: [] });
    });
  }

  it('keeps its variables true when start -d restarts it after an edit', async () => {
    const readVariables = async (settings: object): Promise<string> => {
      write('blumfeld.json', JSON.stringify({ port: 0, schemaRegistry: 8081, settings }));
      const { code, stderr } = await runCommand(['start', '-d'], { TMPDIR: at('') }, at('')).ended;
      expect(code, stderr).to.equal(0);
      return (await run('status --env')).stdout;
    };

    const variables = await readVariables({});
    expect(variables).to.include('SCHEMA_REGISTRY_URL=');
    expect(await readVariables({ 'num.partitions': 2 })).to.equal(variables);
  });

  it("keeps the registry's port while another branch has no registry", async () => {
    const { ports } = await startAndStop({ schemaRegistry: true });
    expect((await startAndStop({})).ports).to.have.length(2);
    expect((await startAndStop({ schemaRegistry: true })).ports).to.deep.equal(ports);
  });
});
