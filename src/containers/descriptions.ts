/** Describes containers and images as Docker's API does. */
import { createHash } from 'node:crypto';
import { type Container, PORT_BY_IMAGE_KIND } from './container.ts';
import type { ImageKind } from './images.ts';
import { listCommandWords } from './messages.ts';

export const ARCHITECTURE = process.arch === 'x64' ? 'amd64' : process.arch;

const formatTime = (timeMs: number | undefined): string =>
  timeMs === undefined ? '0001-01-01T00:00:00Z' : new Date(timeMs).toISOString();

export const imageIdOf = (image: string): string =>
  `sha256:${createHash('sha256').update(image).digest('hex')}`;

export function describeImage(image: string, kind: ImageKind) {
  const config = { Env: [], Labels: {}, ExposedPorts: { [`${PORT_BY_IMAGE_KIND[kind]}/tcp`]: {} } };
  return {
    Id: imageIdOf(image),
    RepoTags: [image],
    RepoDigests: [],
    Created: formatTime(0),
    Os: 'linux',
    Architecture: ARCHITECTURE,
    Size: 0,
    Config: config,
    ContainerConfig: config,
  };
}

const listPublishedPorts = ({ isRunning, ports }: Container) =>
  isRunning ? ports.listPublished() : [];

function describeNetworks({ member }: Container) {
  const { networkNameById, hostNames } = member;
  const networks =
    networkNameById.size > 0 ? [...networkNameById] : [['bridge', 'bridge'] as const];

  return Object.fromEntries(
    networks.map(([id, name]) => [
      name,
      { NetworkID: id, Aliases: [...hostNames], IPAddress: '127.0.0.1', Gateway: '127.0.0.1' },
    ]),
  );
}

export function describeContainer(container: Container, health: string | undefined) {
  const { config, status } = container;
  const [program = '', ...args] = listCommandWords(config);
  const { HostConfig, NetworkingConfig: _networkingConfig, ...ownConfig } = config;
  const bindings = listPublishedPorts(container).map(
    ({ port, hostPort }) =>
      [`${port}/tcp`, [{ HostIp: '127.0.0.1', HostPort: `${hostPort}` }]] as const,
  );

  return {
    Id: container.id,
    Name: `/${container.name}`,
    Created: formatTime(container.createdAtMs),
    Image: imageIdOf(container.member.image),
    Path: program,
    Args: args,
    Platform: 'linux',
    Mounts: [],
    Config: {
      ...ownConfig,
      Hostname: container.hostname,
      Tty: config.Tty === true,
      Labels: config.Labels ?? {},
    },
    HostConfig: { ...HostConfig, NetworkMode: HostConfig?.NetworkMode || 'bridge' },
    State: {
      Status: status,
      Running: container.isRunning,
      Paused: status === 'paused',
      Restarting: false,
      OOMKilled: false,
      Dead: false,
      ExitCode: container.exitCode,
      Error: '',
      StartedAt: formatTime(container.startedAtMs),
      FinishedAt: formatTime(container.finishedAtMs),
      ...(health && { Health: { Status: health, FailingStreak: 0, Log: [] } }),
    },
    NetworkSettings: {
      IPAddress: '127.0.0.1',
      Ports: Object.fromEntries(bindings),
      Networks: describeNetworks(container),
    },
  };
}

export function summarizeContainer(container: Container) {
  const { Id, Name, Image, Config, HostConfig } = describeContainer(container, undefined);
  return {
    Id,
    Names: [Name],
    Image: container.member.image,
    ImageID: Image,
    Created: Math.floor(container.createdAtMs / 1000),
    Labels: Config.Labels,
    State: container.status,
    Status: container.isRunning ? 'Up' : `Exited (${container.exitCode})`,
    Ports: listPublishedPorts(container).map(({ port, hostPort }) => ({
      IP: '127.0.0.1',
      PrivatePort: port,
      PublicPort: hostPort,
      Type: 'tcp',
    })),
    HostConfig: { NetworkMode: HostConfig.NetworkMode },
    NetworkSettings: { Networks: describeNetworks(container) },
    Mounts: [],
  };
}
