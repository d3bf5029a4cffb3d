/**
 * The folders that the real images have, into which tests can copy files. Blumfeld never reads an
 * image, so it knows only the folders listed here.
 */
import { isWithin } from '../world/node/node-file-view.ts';
import { findImageKind, findImageScripts } from './images.ts';

const COMMON_FOLDERS = [
  '/bin',
  '/etc/ssl/certs',
  '/home',
  '/lib',
  '/media',
  '/mnt',
  '/opt',
  '/root',
  '/run',
  '/srv',
  '/tmp',
  '/usr/bin',
  '/usr/lib',
  '/usr/local/bin',
  '/usr/share',
  '/var/lib',
  '/var/log',
  '/var/tmp',
];

const FOLDERS_BY_IMAGE = {
  apache: [
    '/etc/kafka/docker',
    '/etc/kafka/secrets',
    '/home/appuser',
    '/mnt/shared/config',
    '/opt/kafka/bin',
    '/opt/kafka/config',
    '/opt/kafka/libs',
    '/var/lib/kafka/data',
  ],
  bitnami: [
    '/bitnami/kafka/config',
    '/bitnami/kafka/data',
    '/docker-entrypoint-initdb.d',
    '/opt/bitnami/kafka/bin',
    '/opt/bitnami/kafka/config',
    '/opt/bitnami/kafka/libs',
  ],
  confluent: [
    '/etc/confluent/docker',
    '/etc/kafka/secrets',
    '/home/appuser',
    '/usr/share/java/kafka',
    '/var/lib/kafka/data',
    '/var/log/kafka',
  ],
  registry: ['/etc/confluent/docker', '/etc/schema-registry/secrets', '/home/appuser'],
};

const TOOL_LOCATION_BY_IMAGE = {
  apache: { folder: '/opt/kafka/bin', suffix: '.sh', isInPath: false },
  bitnami: { folder: '/opt/bitnami/kafka/bin', suffix: '.sh', isInPath: true },
  confluent: { folder: '/usr/bin', suffix: '', isInPath: true },
};

/**
 * Where the image has Kafka's tools. Undefined for an unknown image, such as one from
 * `--testcontainers=IMAGE`.
 */
export function findToolLocation(image: string) {
  const name = findImageScripts(image);
  return name && TOOL_LOCATION_BY_IMAGE[name];
}

function findOwnFolders(image: string): readonly string[] | undefined {
  const name = findImageKind(image, []) === 'registry' ? 'registry' : findImageScripts(image);
  return name && FOLDERS_BY_IMAGE[name];
}

/**
 * The folders that the image is known to have. An unknown image gets the folders of all known ones.
 */
export const listImageFolders = (image: string): readonly string[] => [
  ...COMMON_FOLDERS,
  ...(findOwnFolders(image) ?? Object.values(FOLDERS_BY_IMAGE).flat()),
];

/** Whether the real image could have a folder that is not listed. */
export function mayHaveFolder(image: string, path: string): boolean {
  if (isWithin(path, '/tmp')) return false;
  if (findOwnFolders(image) === undefined) return true;

  const topFolder = `/${path.split('/')[1]}`;
  return listImageFolders(image).some((folder) => isWithin(folder, topFolder));
}
