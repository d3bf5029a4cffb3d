/**
 * Builds the login for Amazon MSK's IAM authentication from a client's properties file. The AWS
 * keys come only from environment variables, so that no command has to call AWS.
 */
import type { Environment } from '../../basics/environment.ts';
import type { SaslLogin } from '../../client/connections/login.ts';
import type { AwsKeys } from '../../security/msk-iam/signature.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { type Properties, createConfigFailure } from './client-file.ts';

export interface IamLoginContext {
  /** The name of the properties file, for error messages. */
  readonly sourceName: string;
  readonly environment: Environment;
  /** The hosts of the bootstrap servers. */
  readonly hosts: readonly string[];
}

/**
 * Matches the callback handler classes of AWS's IAM library. Allows any prefix before the package,
 * because a shaded jar adds one.
 */
export const IAM_HANDLER_CLASS_PATTERN =
  /(?:^|\.)software\.amazon\.msk\.auth\.iam\.IAM(?:Client|OAuthBearerLogin)CallbackHandler$/;

const UNSUPPORTED_IDENTITY_OPTIONS = ['awsRoleArn', 'awsProfileName'];

const REGION_PATTERN =
  /\b(?:af|ap|ca|cn|eu|eusc|il|me|mx|sa|us)(?:-[a-z]+)?-(?:north|south|east|west|central)+-\d+\b/g;

/**
 * Matches the secrets to hide in error messages: the values of AWS's credential and token
 * parameters, hex signatures, and OAUTHBEARER tokens, which are `https://` URLs in base64.
 */
const SECRETS_PATTERN =
  /(?<=X-Amz-(?:Credential|Security-Token)(?:=|":"))[^&"\s]+|[\da-f]{64}|aHR0cHM6Ly9[\w-]+/gi;

const formatExportCommand = (flags: string): string =>
  `eval "$(aws configure export-credentials ${flags})"`;

/**
 * Finds the AWS region in a broker's host name. Takes the last match, because the name of the
 * cluster, which comes first, may contain another region.
 */
const findRegionInHost = (host: string): string | undefined =>
  host.toLowerCase().match(REGION_PATTERN)?.at(-1);

const readEnvVariable = ({ environment }: IamLoginContext, name: string): string | undefined =>
  environment[name]?.trim() || undefined;

/**
 * Creates the SASL login that signs with the AWS keys. `options` are those of the login module in
 * `sasl.jaas.config`.
 */
export function createIamLogin(
  mechanism: string,
  options: Properties,
  context: IamLoginContext,
): SaslLogin {
  const keys = readAwsKeys(options, context);
  const region =
    context.hosts.map(findRegionInHost).find(Boolean) ??
    readEnvVariable(context, 'AWS_REGION') ??
    readEnvVariable(context, 'AWS_DEFAULT_REGION');
  if (region === undefined) {
    throw createConfigFailure(
      'sasl.mechanism',
      context.sourceName,
      "selects IAM, but the brokers' names contain no region; set AWS_REGION",
    );
  }

  return {
    mechanism,
    usesAwsIam: true,
    createResponder: async (host) => {
      const { createIamResponder } = await import('../../security/msk-iam/responder.ts');
      return createIamResponder(
        mechanism,
        keys,
        host,
        findRegionInHost(host) ?? region,
        new NodeClock().now(),
      );
    },
    redactSecrets: (message) => {
      const redactedMessage = message.replaceAll(SECRETS_PATTERN, '[hidden]');
      return keys.sessionToken === undefined
        ? redactedMessage
        : redactedMessage.replaceAll(keys.sessionToken, '[hidden]');
    },
  };
}

function readAwsKeys(options: Properties, context: IamLoginContext): AwsKeys {
  // Refuse options that select a role or profile. Ignoring them would log in with the keys in the
  // variables, which may belong to someone with other rights.
  const unsupportedOption = UNSUPPORTED_IDENTITY_OPTIONS.find((name) => options.has(name));
  if (unsupportedOption !== undefined) {
    const exportCommand = formatExportCommand('--profile NAME --format env');
    throw createConfigFailure(
      'sasl.jaas.config',
      context.sourceName,
      `has ${unsupportedOption}, but this client takes keys only from variables; remove it, and run ${exportCommand}`,
    );
  }

  const requireEnvVariable = (name: string): string => {
    const value = readEnvVariable(context, name);
    if (value !== undefined) return value;
    throw createConfigFailure(
      'sasl.mechanism',
      context.sourceName,
      `selects IAM, but ${name} is not set; run ${formatExportCommand('--format env')}`,
    );
  };

  return {
    accessKeyId: requireEnvVariable('AWS_ACCESS_KEY_ID'),
    secretAccessKey: requireEnvVariable('AWS_SECRET_ACCESS_KEY'),
    sessionToken: readEnvVariable(context, 'AWS_SESSION_TOKEN'),
  };
}
