/** `blumfeld status --env`: the variables that `blumfeld run` would give to a command. */
import { formatShellCommand } from '../../basics/shell-command.ts';
import {
  BOOTSTRAP_SERVERS_VARIABLE,
  buildClientVariables,
  LOGIN_VARIABLES,
} from '../../library/client-variables.ts';
import type { ReadyState } from '../background/state-file.ts';
import { warn } from '../framework/warn.ts';
import { buildContainerVariables } from '../start/container-recipe.ts';
import { readProject } from './format.ts';
import { findLogin } from './login.ts';

/**
 * The variables stay in the shell, for all its programs. A clone can have a file with the name of an
 * address, which a variable such as KAFKA_HOME would run. So a name from the project's file has to
 * say that it holds Kafka's address. A shell would take a name with `.` or `-` for a command.
 */
const ADDRESS_NAME_PATTERN =
  /^(?=\w*(?:kafka|broker|bootstrap.?server|servers$))(?!\d)\w*(?:kafka|brokers?|bootstrap|servers?|seeds|hosts?|addrs?|address(?:es)?|ur[il]s?|endpoints?|list)$/i;

/** Returns lines that shells and the readers of `.env` files understand. */
export function formatVariables(ready: ReadyState, projectFile: string | undefined): string {
  const { addresses, connection } = ready;
  const { bootstrapServers } = connection ?? addresses;
  const login = findLogin(ready);
  if (login?.isFromFile === false) {
    warn(`set ${LOGIN_VARIABLES.password} yourself; only a password in blumfeld.json is printed`);
  }

  const { addressNames = [], otherNames } = Object.groupBy(
    listAddressVariables(projectFile),
    (name) => (ADDRESS_NAME_PATTERN.test(name) ? 'addressNames' : 'otherNames'),
  );
  if (otherNames !== undefined) {
    warn(
      `set ${otherNames.join(', ')} to $${BOOTSTRAP_SERVERS_VARIABLE} yourself; of the names in blumfeld.json, only those such as KAFKA_BROKERS are printed`,
    );
  }

  const variables = {
    ...buildClientVariables(
      {
        bootstrapServers,
        schemaRegistryUrl: addresses.schemaRegistryUrl,
        ca: connection?.caFile,
        caFile: connection?.caFile,
      },
      [BOOTSTRAP_SERVERS_VARIABLE, ...addressNames],
      login && { [login.user]: login.password ?? '' },
      {},
    ),
    // A clone can bring the CA with its key, and Node.js would trust it for every host.
    NODE_EXTRA_CA_CERTS: undefined,
    ...(login?.isFromFile === false && { [LOGIN_VARIABLES.password]: undefined }),
    ...(connection?.securityProtocol !== 'PLAINTEXT' && {
      [LOGIN_VARIABLES.securityProtocol]: connection?.securityProtocol,
    }),
    ...(addresses.containerBootstrapServers !== undefined && buildContainerVariables(addresses)),
  };
  return Object.entries(variables)
    .flatMap(([name, value]) => (value === undefined ? [] : formatAssignment(name, value)))
    .join('');
}

/** An `.env` file ends a value at the first closing quote, and has no escapes in common with a shell. */
function formatAssignment(name: string, value: string): string {
  const hasApostrophe = value.includes("'");
  if (hasApostrophe && !/["$`\\]/.test(value)) return `${name}="${value}"\n`;

  if (hasApostrophe) {
    warn(
      `${name} has an apostrophe beside one of " $ \` \\, so only a shell reads its line; for an .env file, avoid one of these characters`,
    );
  }
  return `${name}=${formatShellCommand(value)}\n`;
}

function listAddressVariables(file: string | undefined): string[] {
  if (file === undefined) return [];

  return readProject(file)
    .run.filter(({ option }) => option === 'env')
    .flatMap(({ value }) => String(value).split(','));
}
