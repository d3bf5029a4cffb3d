/**
 * The requests that Docker and `--testcontainers` both get. Each story starts on an empty engine. `{NAME}` stands for the id of
 * the container or network with that name, `{NAME:N}` for its first N digits, and `{exec}` for the newest command.
 */
import { packTar } from 'modern-tar';

export interface Step {
  readonly route: string;
  readonly body?: object;
  readonly upgrades?: true;
  /** The request is repeated until its answer has this text. */
  readonly until?: string;
  /** The body is read at the end of the story. */
  readonly isReadLater?: true;
  /** Only these members of the body are compared, or of each of its elements. */
  readonly only?: readonly string[];
  /** The status in the source of Docker 25, which Blumfeld announces, where Docker 20 has another. */
  readonly statusOf25?: number;
  /** Blumfeld has to refuse the request, with a message that has this text. */
  readonly refusal?: string;
}

const IMAGE = 'apache/kafka';
/** Each image has it. */
const FOLDER = '/tmp';
const MISSING = 'f'.repeat(64);
const WAITING_SCRIPT = 'echo one; echo "two\nthree"; while [ ! -f /start.sh ]; do sleep 0.1; done; /start.sh';
const ENDLESS_PROBE = 'while true; do nc -z localhost 9999 && exit 0 || sleep 0.1; done';
const ATTACHED = { AttachStdout: true, AttachStderr: true };

const step = (route: string, options: Omit<Step, 'route'> = {}): Step => ({ route, ...options });
const post = (path: string, body: object, options = {}): Step => step(`POST ${path}`, { body, ...options });
const each = (prefix: string, endings: string, options = {}): Step[] =>
  endings.split(' ').map((ending) => step(prefix + ending, options));
const act = (name: string, actions: string): Step[] => each(`POST /containers/${name}/`, actions);
const inspect = (name: string, ...only: string[]): Step => step(`GET /containers/${name}/json`, only.length > 0 ? { only } : {});

/** `filters` are written as `name=a,name=b label=c`, which are two requests. */
function filter(prefix: string, filters: string, options = {}): Step[] {
  return filters.split(' ').map((text) => {
    const values: Record<string, Record<string, true>> = {};
    for (const [, name = '', value = ''] of text.matchAll(/([^=,]+)=([^,]*)/g)) values[name] = { ...values[name], [value]: true };
    return step(`${prefix}filters=${JSON.stringify(values)}`, options);
  });
}

/** With `Init`, a signal ends the shell as it ends a JVM. */
const create = (name: string, config = {}, HostConfig = {}, options = {}): Step =>
  post(
    `/containers/create?name=${name}`,
    { Image: IMAGE, Cmd: ['sh', '-c', WAITING_SCRIPT], ...config, HostConfig: { Init: true, ...HostConfig } },
    options,
  );

const run = (name: string, config = {}, HostConfig = {}): Step[] => [
  create(name, config, HostConfig),
  ...act(name, 'start'),
  step(`GET /containers/${name}/logs?stdout=1`, { until: 'three' }),
];

const exec = (config: object, start: object, options = {}): Step[] => [
  post('/containers/kafka/exec', { Cmd: ['echo', 'hello'], ...config }),
  post('/exec/{exec}/start', start, options),
];

/** A name that ends with a slash is a folder. */
const packed = (...names: string[]): Promise<Uint8Array> =>
  packTar(
    names.map((name) => {
      const header = { name, mtime: new Date(1e12), mode: 0o750 };
      return name.endsWith('/')
        ? { header: { ...header, size: 0, type: 'directory' } }
        : { header: { ...header, size: 4 }, body: 'text' };
    }),
  );

const put = async (query: string, names: string, options = {}): Promise<Step> =>
  step(`PUT /containers/kafka/archive?${query}`, { body: await packed(...names.split(' ')), ...options });

const INVALID_IN_25 = { statusOf25: 400 };
const NAMES = { only: ['Names'] };
const NAME = { only: ['Name'] };
const TAGS = { only: ['RepoTags'] };

export const STORIES: Record<string, readonly Step[]> = {
  engine: [
    step('GET /_ping'),
    step('HEAD /_ping'),
    step('GET /version', { only: ['Os', 'Arch'] }),
    step('GET /info', { only: ['OSType', 'IndexServerAddress'] }),
    ...each('GET /containers/missing/', 'json logs?stdout=1 archive?path=/'),
    ...act('missing', 'start stop kill wait'),
    step('DELETE /containers/missing'),
    step(`GET /exec/${MISSING}/json`),
    post(`/exec/${MISSING}/start`, {}),
  ],

  'names and descriptions': [
    create('kafka', { Labels: { x: '1' }, Env: ['A=b'], Hostname: 'kafka', StopSignal: 'SIGINT', WorkingDir: '/tmp' }),
    ...['kafka', '{kafka}', '{kafka:12}', '{kafka:8}'].map((name) => inspect(name, 'Name')),
    inspect('kafka'),
    ...act('kafka', 'start'),
    inspect('kafka'),
    step('GET /containers/kafka/json?size=1', { only: ['Name'] }),
    ...['kafka', '/kafka', 'b*c', '/bb'].map((name) => create(name)),
    inspect('bb', 'Name'),
    create('words', { Entrypoint: 'sh', Cmd: '/start.sh' }),
    inspect('words', 'Path', 'Args', 'Config'),
    create('platform&platform=linux'),
    create('bad&platform=no/such/plat/form'),
    create('bad', { WorkingDir: 'relative' }),
    create('borrower', {}, { VolumesFrom: ['kafka'] }),
    ...act('borrower', 'start'),
    inspect('borrower', 'State', 'HostConfig'),
    post('/containers/create', {}),
    ...['top', 'changes', 'export', 'stats?stream=0'].map((action) =>
      step(`GET /containers/kafka/${action}`, { refusal: action.replace(/\?.*/, '') }),
    ),
    post('/containers/kafka/update', {}, { refusal: 'update' }),
    post('/commit?container=kafka&repo=No/Such', {}, { refusal: 'commit' }),
    step('POST /containers/kafka/rename?name=other', { refusal: 'rename' }),
  ],

  'life cycle': [
    create('kafka'),
    ...act('kafka', 'stop kill pause unpause wait start start unpause pause pause start'),
    inspect('kafka', 'State'),
    step('DELETE /containers/kafka'),
    ...act('kafka', 'unpause kill?signal=WINCH kill?signal=NONE stop?t=soon'),
    step('POST /containers/kafka/wait?condition=never', { ...INVALID_IN_25, isReadLater: true }),
    ...each('POST /containers/kafka/wait', '? ?condition=not-running ?condition=next-exit ?condition=removed', {
      isReadLater: true,
    }),
    step('GET /containers/kafka/logs?stdout=1', { until: 'three' }),
    ...act('kafka', 'restart?t=5'),
    inspect('kafka', 'State', 'RestartCount'),
    ...act('kafka', 'stop stop wait'),
    inspect('kafka'),
    ...act('kafka', 'restart kill wait start kill?signal=15 wait start'),
    step('POST /containers/kafka/kill?signal=HUP', { refusal: 'HUP' }),
    ...act('kafka', 'restart'),
    ...each('DELETE /containers/kafka?', 'force=0 force=no'),
    step('DELETE /containers/kafka?link=1', { refusal: 'link' }),
    ...act('kafka', 'kill'),
    step('POST /containers/kafka/start?checkpoint=first', { refusal: 'checkpoint' }),
    ...each('DELETE /containers/kafka?', 'v=1 v=1'),
    ...run('forced'),
    step('DELETE /containers/forced?force=yes'),
    ...run('automatic', {}, { AutoRemove: true }),
    step('POST /containers/automatic/wait?condition=removed', { isReadLater: true }),
    ...act('automatic', 'stop'),
    step('GET /containers/automatic/json', { until: '404' }),
  ],

  logs: [
    ...run('kafka'),
    ...each('GET /containers/kafka/logs?', 'stderr=1 stdout=True stdout=yes stdout=0 follow=1'),
    ...each(
      'GET /containers/kafka/logs?stdout=1&',
      'tail=0 tail=1 tail=2 tail=all tail=-1 timestamps=1 details=1 since=1 since=4000000000.5 since=soon until=1 until=0 until=4000000000 until=soon',
    ),
    step('GET /containers/kafka/logs?stdout=1&follow=1', { isReadLater: true }),
    ...act('kafka', 'stop'),
    step('GET /containers/kafka/logs?stdout=1&follow=1'),
    ...run('terminal', { Tty: true }),
    step('GET /containers/terminal/logs?stderr=1'),
    ...act('terminal', 'resize?h=24&w=80 resize?h=tall'),
  ],

  attach: [
    create('kafka', { Cmd: ['sh', '-c', 'echo three; while [ ! -f /start.sh ]; do sleep 0.1; done; /start.sh'] }),
    step('POST /containers/kafka/attach?stream=1&stdout=1', { upgrades: true, isReadLater: true }),
    ...act('kafka', 'start'),
    step('GET /containers/kafka/logs?stdout=1', { until: 'three' }),
    ...each('POST /containers/kafka/attach?', 'logs=1&stdout=1 logs=1&stderr=1 stdout=1', { upgrades: true }),
    ...act('kafka', 'attach?logs=1&stdout=1 pause attach?logs=1&stdout=1 unpause'),
    step('POST /containers/kafka/attach?stream=1&stdout=1', { upgrades: true, isReadLater: true }),
    ...act('kafka', 'stop'),
    step('POST /containers/kafka/attach?stream=1&stdout=1', { upgrades: true, isReadLater: true }),
    ...act('kafka', 'start'),
    step('GET /containers/kafka/logs?stdout=1', { until: 'three\\n","1: three' }),
    ...act('kafka', 'stop'),
  ],

  exec: [
    ...run('kafka'),
    ...[{}, { upgrades: true }].flatMap((options) =>
      [false, true].flatMap((Tty) => [
        ...exec({ ...ATTACHED, Tty }, { Tty: false }, options),
        ...exec({ ...ATTACHED, Tty }, { Tty: true }, options),
      ]),
    ),
    step('GET /exec/{exec}/json'),
    post('/exec/{exec}/start', { Detach: true }),
    post('/exec/{exec}/start', { Tty: true }),
    ...exec({ AttachStderr: true }, {}),
    ...exec(ATTACHED, { Detach: true }),
    ...exec(ATTACHED, { Detach: true }, { upgrades: true }),
    ...exec({ ...ATTACHED, WorkingDir: '/tmp', Cmd: ['sh', '-c', 'echo text > written'] }, {}),
    step(`GET /containers/kafka/archive?path=${FOLDER}/written`),
    post('/containers/kafka/exec', {}),
    post('/containers/kafka/exec', { Cmd: ['echo'], User: 'root', Privileged: true, AttachStdin: true, Env: ['A=b'] }),
    step('GET /exec/{exec}/json'),
    ...act('kafka', 'pause'),
    ...exec({}, { Detach: true }),
    ...act('kafka', 'unpause'),
    ...exec({ Cmd: ['sh', '-c', ENDLESS_PROBE], Tty: true }, { Detach: true }),
    step('GET /exec/{exec}/json'),
    ...each('POST /exec/{exec}/resize?', 'h=24&w=80 h=tall'),
    ...act('kafka', 'kill'),
    step('GET /exec/{exec}/json', { until: 'ExitCode' }),
    ...exec({}, { Detach: true }, { statusOf25: 409 }),
  ],

  archives: [
    create('kafka', {}, { Binds: ['data:/mounted/data', 'keys:/keys:ro'] }),
    ...each(
      'HEAD /containers/kafka/archive?path=',
      `/ ${FOLDER} ${FOLDER}/ ${FOLDER}/. tmp /etc/kafka /mounted /mounted/data ${FOLDER}/missing `,
    ),
    await put('path=/tmp', 'file folder/ deep/er/file'),
    ...each('HEAD /containers/kafka/archive?path=/tmp/', 'file folder deep'),
    ...each('GET /containers/kafka/archive?path=', `${FOLDER}/file tmp/file ${FOLDER}/deep/er/file ${FOLDER}/missing `),
    step('GET /containers/kafka/archive?path=/tmp', { refusal: 'folder' }),
    ...(await Promise.all([`${FOLDER}/missing`, '/missing', ''].map((path) => put(`path=${path}`, 'file')))),
    await put(`path=${FOLDER}/file`, 'file', INVALID_IN_25),
    await put('path=/keys', 'file', INVALID_IN_25),
    await put(`path=${FOLDER}/folder&copyUIDGID=1`, 'file'),
    await put('path=/mounted/data', 'file'),
    step('GET /containers/kafka/archive?path=/mounted/data/file'),
    await put('path=/tmp&noOverwriteDirNonDir=true', 'folder'),
    await put('path=/tmp&noOverwriteDirNonDir=true', 'file/'),
    await put('path=/&noOverwriteDirNonDir=true', 'tmp'),
    await put('path=/tmp', 'folder file/'),
    ...each('HEAD /containers/kafka/archive?path=/tmp/', 'file folder'),
    await put('path=/', 'tmp', { refusal: '/tmp' }),
    step('DELETE /containers/kafka'),
    create('kafka', {}, { ReadonlyRootfs: true }),
    await put('path=/tmp', 'file', INVALID_IN_25),
  ],

  'ports and mounts': [
    ...run(
      'kafka',
      { ExposedPorts: { '9093/tcp': {}, '9094/tcp': {} } },
      { PortBindings: { '9093/tcp': [{ HostIp: '127.0.0.1' }] } },
    ),
    inspect('kafka', 'Config', 'NetworkSettings'),
    step('GET /containers/json', { only: ['Ports'] }),
    ...filter(
      'GET /containers/json?',
      'expose=9094 expose=9090-9092/tcp expose=9094/udp expose=1 publish=1024-65535 publish=1',
      NAMES,
    ),
    ...['host', 'none', 'bridge'].flatMap((NetworkMode) => [
      ...run(`in-${NetworkMode}`, {}, { NetworkMode }),
      inspect(`in-${NetworkMode}`, 'HostConfig', 'NetworkSettings'),
    ]),
    create('bad', {}, { PortBindings: { '9093/tcp': [{ HostPort: 'any' }] } }),
    ...run('udp', { ExposedPorts: { '9093/udp': {} } }, { PortBindings: { '9093/udp': [{ HostIp: '127.0.0.1' }] } }),
    inspect('udp', 'NetworkSettings'),
    ...filter('GET /containers/json?', 'name=udp', { only: ['Ports'] }),
    create(
      'mounts',
      {},
      { Binds: ['/usr:/a:ro', 'data:/b'], Mounts: [{ Type: 'volume', Source: 'keys', Target: '/c', ReadOnly: true }] },
    ),
    inspect('mounts', 'Mounts'),
    ...filter('GET /containers/json?all=1&', 'volume=data volume=/a volume=/usr volume=other', NAMES),
    create('bad', {}, { Mounts: [{ Type: 'bind', Source: '/no/such/folder', Target: '/a' }] }),
  ],

  lists: [
    post('/networks/create', { Name: 'net' }),
    create('created', { Labels: { x: '1' } }),
    ...run('exited', { Labels: { x: '2', y: '' } }),
    ...act('exited', 'stop'),
    ...run('paused', {}, { NetworkMode: 'net' }),
    ...act('paused', 'pause'),
    create('healthy', { Cmd: ['/etc/kafka/docker/run'], Healthcheck: { Test: ['CMD', 'echo'], Interval: 1e8 } }),
    inspect('healthy', 'State'),
    ...act('healthy', 'start'),
    step('GET /containers/healthy/json', { only: ['State'], until: '"healthy"' }),
    step('GET /containers/json?all=1'),
    ...each('GET /containers/json?', 'all=0 limit=1 limit=3 limit=-1 limit=few size=1 filters={"name":["paus"]}', NAMES),
    ...each('GET /containers/json?filters=', '[ {"exited":["no"]}', INVALID_IN_25),
    ...filter('GET /containers/json?', 'status=exited status=created,status=paused status=asleep colour=red', NAMES),
    ...filter(
      'GET /containers/json?all=1&',
      `label=x label=x=1 label=x,label=y label=y= name=^/exi name=^exited$ name=( id={paused:8} id=${MISSING} exited=143 exited=0 ` +
        `ancestor=${IMAGE} ancestor=${IMAGE}:latest ancestor=${IMAGE}:3.9.0 health=healthy health=none health=fine ` +
        'network=net network={net} network=bridge is-task=true is-task=false is-task=maybe isolation=default',
      NAMES,
    ),
    ...filter('GET /containers/json?all=1&', 'before=paused', { refusal: 'before' }),
    ...filter('GET /containers/json?all=1&', 'since=paused', { refusal: 'since' }),
    ...filter('POST /containers/prune?', 'colour=red until=1 until=24h label=z label!=x label=y'),
    step('POST /containers/prune'),
    step('GET /containers/json?all=1', NAMES),
  ],

  images: [
    create('kafka'),
    ...each('GET /images/', `${IMAGE}/json ${IMAGE}:latest/json docker.io/${IMAGE}/json`, { only: ['RepoTags', 'Os', 'Config'] }),
    ...filter(
      'GET /images/json?',
      `reference=${IMAGE} reference=apache/*:latest reference=kafka reference=${IMAGE}:3 colour=red`,
      TAGS,
    ),
    ...filter('GET /images/json?', `reference=${IMAGE},dangling=true reference=${IMAGE},dangling=false label=z`, TAGS),
    ...filter('GET /images/json?', `since=${IMAGE}`, { refusal: 'since' }),
    ...filter('POST /images/prune?', 'label=z'),
  ],

  networks: [
    post('/networks/create', { Name: 'net', Labels: { x: '1' }, Attachable: true, Options: { a: 'b' } }),
    post('/networks/create', { Name: 'other', Internal: true }),
    ...['net', 'bridge', ''].map((Name) => post('/networks/create', { Name, CheckDuplicate: true }, Name ? {} : INVALID_IN_25)),
    ...each('GET /networks/', 'net other {net} {net:8} net?verbose=true net?scope=local net?scope=swarm missing'),
    step('GET /networks', { only: ['Name', 'Driver', 'Scope'] }),
    ...filter(
      'GET /networks?',
      'name=et id={net:8} label=x=1 driver=bridge driver=null scope=local scope=swarm type=custom type=builtin dangling=true dangling=0 colour=red',
      NAME,
    ),
    create('lost', {}, { NetworkMode: 'missing' }),
    ...act('lost', 'start'),
    create('kafka', { NetworkingConfig: { EndpointsConfig: { net: { Aliases: ['events'] } } } }, { NetworkMode: 'net' }),
    ...['connect', 'disconnect', 'disconnect'].map((action) => post(`/networks/other/${action}`, { Container: 'kafka' })),
    post('/networks/net/connect', { Container: 'missing' }),
    ...act('kafka', 'start'),
    inspect('kafka', 'NetworkSettings'),
    post('/networks/missing/connect', { Container: 'kafka' }),
    ...[1, 2].map(() => post('/networks/other/connect', { Container: 'kafka', EndpointConfig: { Aliases: ['second'] } })),
    inspect('kafka', 'NetworkSettings'),
    step('GET /networks/net'),
    ...each('DELETE /networks/', 'net bridge missing'),
    ...filter('GET /networks?', 'dangling=true', { refusal: 'dangling' }),
    ...filter('POST /networks/prune?', 'label=z'),
    ...filter('POST /networks/prune?', 'label=x', { refusal: 'net' }),
    post('/networks/other/disconnect', { Container: 'kafka' }, { refusal: 'disconnect' }),
    ...act('kafka', 'stop'),
    ...filter('POST /networks/prune?', 'colour=red until=1 label!=x'),
    ...each('DELETE /networks/', '{net:8} net'),
  ],

  volumes: [
    ...[1, 2].map((x) => post('/volumes/create', { Name: 'data', Labels: { x: `${x}` } })),
    post('/volumes/create', { Name: 'spare', Driver: 'local' }),
    post('/volumes/create', { Name: 'a/b' }),
    ...each('GET /volumes', '/data /missing ?'),
    ...filter('GET /volumes?', 'name=at label=x=1 label=x=2 driver=local driver=other dangling=true dangling=false colour=red'),
    create('kafka', {}, { Binds: ['data:/a', 'implied:/b'] }),
    ...each('GET /volumes', '/implied ?'),
    ...filter('GET /volumes?', 'dangling=true', { refusal: 'dangling' }),
    ...each('DELETE /volumes/', 'data implied?force=1 missing missing?force=1'),
    ...filter('POST /volumes/prune?', 'colour=red label=z'),
    ...filter('POST /volumes/prune?', 'label=x', { refusal: 'data' }),
    step('DELETE /containers/kafka'),
    ...each('DELETE /volumes/', 'implied implied data data'),
    step('POST /volumes/prune'),
    step('GET /volumes'),
  ],
};

/** These need an engine behind the socket. */
export const MIXED_STORIES: Record<string, readonly Step[]> = {
  'beside real containers': [
    ...run('kafka'),
    ...run('real', { Image: 'other' }),
    ...run('newest'),
    create('kafka', { Image: 'other' }),
    create('real'),
    ...each('GET /containers/json?', 'all=1 limit=1 limit=2', NAMES),
    post('/containers/real/exec', { Cmd: ['echo', 'hello'], ...ATTACHED }),
    post('/exec/{exec}/start', { Tty: true }, { upgrades: true }),
    ...['kafka', 'real'].flatMap((name) => act(name, 'stop')),
    step('POST /containers/prune'),
  ],
};
