/** `blumfeld status --env`: the variables that `blumfeld run` would give to a command. */
import { formatShellCommand } from '../../basics/shell-command.ts';
import {
  BOOTSTRAP_SERVERS_VARIABLE,
  buildClientVariables,
} from '../../library/client-variables.ts';
import type { ReadyState } from '../background/state-file.ts';
import { warn } from '../framework/warn.ts';
import { buildContainerVariables } from '../start/container-recipe.ts';
import { readProject } from './format.ts';
import { findLogin } from './login.ts';

/** A shell would take a line with another name for a command. */
const SHELL_NAME_PATTERN = /^[a-z_]\w*$/i;

/** Returns lines that shells and the readers of `.env` files understand. */
export function formatVariables(ready: ReadyState, projectFile: string | undefined): string {
  const { addresses, connection } = ready;
  const { bootstrapServers } = connection ?? addresses;
  const login = findLogin(ready);
  if (login?.isFromFile === false) {
    warn(`set KAFKA_SASL_PASSWORD yourself; only a password in blumfeld.json is printed`);
  }

  const variables = {
    ...buildClientVariables(
      {
        bootstrapServers,
        schemaRegistryUrl: addresses.schemaRegistryUrl,
        ca: connection?.caFile,
        caFile: connection?.caFile,
      },
      [BOOTSTRAP_SERVERS_VARIABLE, ...listAddressVariables(projectFile)],
      login && { [login.user]: login.password ?? '' },
      {},
    ),
    ...(login?.isFromFile === false && { KAFKA_SASL_PASSWORD: undefined }),
    ...(connection?.securityProtocol !== 'PLAINTEXT' && {
      KAFKA_SECURITY_PROTOCOL: connection?.securityProtocol,
    }),
    ...(addresses.containerBootstrapServers !== undefined && buildContainerVariables(addresses)),
  };
  return Object.entries(variables)
    .flatMap(([name, value]) =>
      value === undefined ? [] : `${name}=${formatShellCommand(value)}\n`,
    )
    .join('');
}

function listAddressVariables(file: string | undefined): string[] {
  if (file === undefined) return [];

  return readProject(file)
    .run.filter(({ option }) => option === 'env')
    .flatMap(({ value }) => String(value).split(','))
    .filter((name) => SHELL_NAME_PATTERN.test(name));
}
