/**
 * Parses login modules in JAAS text. `sasl.jaas.config` contains one module. A JAAS file contains
 * sections, which may have several.
 *
 * Error messages name the missing part and its line. They never contain a value, or a word that may
 * belong to a value, because it may be a secret.
 */
import { SettingsError } from '../config/settings-error.ts';
import { type JaasToken, tokenizeJaas } from './jaas-tokens.ts';
import { JAAS_FILE_PROPERTY, type SystemProperties } from './java-options.ts';

export class JaasSyntaxError extends SettingsError {
  readonly textAfterOrigin: string;

  constructor(origin: string, textAfterOrigin: string) {
    super(`${origin}${textAfterOrigin}`);
    this.textAfterOrigin = textAfterOrigin;
  }
}

export interface JaasModule {
  /** The Java class, such as org.apache.kafka.common.security.plain.PlainLoginModule. */
  readonly className: string;
  /** The options in the order of the text, including secrets. */
  readonly options: ReadonlyMap<string, string>;
}

/** Login modules by section name, such as KafkaServer or sasl_ssl.KafkaServer. */
export type JaasSections = ReadonlyMap<string, readonly JaasModule[]>;

const CONTROL_FLAGS: ReadonlySet<string> = new Set([
  'REQUIRED',
  'REQUISITE',
  'SUFFICIENT',
  'OPTIONAL',
]);

/**
 * Parses the value of `sasl.jaas.config`. Error messages start with `origin`. Throws SettingsError.
 */
export function parseJaasModule(text: string, origin: string): JaasModule {
  const parser = new JaasParser(text, origin);
  const module = parser.parseModule();
  if (!parser.isAtEnd) {
    parser.fail('there is more than one login module, or a ; in a value without quotes');
  }
  return module;
}

/** Parses a JAAS file (`java.security.auth.login.config`). Throws SettingsError. */
export function parseJaasSections(text: string, origin: string): JaasSections {
  const sections = new Map<string, readonly JaasModule[]>();
  const parser = new JaasParser(text, origin);

  while (!parser.isAtEnd) {
    const name = parser.readText('the name of a section, such as KafkaServer');
    parser.expectSymbol('{', `after ${name}`);

    const modules: JaasModule[] = [];
    while (!parser.tryConsume('}')) modules.push(parser.parseModule());
    parser.expectSymbol(';', `after the } of ${name}`);

    if (sections.has(name)) parser.fail(`there are two sections ${name}`);
    sections.set(name, modules);
  }

  return sections;
}

/**
 * Matches a placeholder `${name}`. Also matches `${{...}}`, without a name, so that it is left
 * unchanged.
 */
const PLACEHOLDER_PATTERN = /\$\{\{.*?\}\}|\$\{([^}]*)\}/g;

/**
 * Replaces `${name}` in the options of a module, as Java does in a JAAS file, but not in
 * `sasl.jaas.config`. Throws SettingsError.
 */
export function expandSystemProperties(
  { className, options }: JaasModule,
  systemProperties: Pick<SystemProperties, 'get'>,
  origin: string,
): JaasModule {
  const expandOption = (option: string, text: string): string => {
    const fail = (problem: string): never => {
      throw new SettingsError(
        `${origin}: the value of ${option} has a placeholder \${NAME}, ${problem}; pass -DNAME=VALUE beside -D${JAAS_FILE_PROPERTY}`,
      );
    };

    const expandedText = text.replaceAll(PLACEHOLDER_PATTERN, (placeholder, name?: string) => {
      if (name === undefined) return placeholder;
      if (name === '/') return '/';
      return systemProperties.get(name) ?? fail('but no system property has that name');
    });
    return expandedText === '' && text !== ''
      ? fail('whose system property is empty')
      : expandedText;
  };

  const entries = [...options].map(([name, text]) => [name, expandOption(name, text)] as const);
  return { className, options: new Map(entries) };
}

class JaasParser {
  readonly #tokens: readonly JaasToken[];
  readonly #origin: string;
  /** Whether the text contains a no-break space, which Java treats as a letter. */
  readonly #hasNoBreakSpace: boolean;
  #index = 0;

  constructor(text: string, origin: string) {
    this.#tokens = tokenizeJaas(text);
    this.#origin = origin;
    this.#hasNoBreakSpace = text.includes('\u00a0');
  }

  get isAtEnd(): boolean {
    return this.#index === this.#tokens.length;
  }

  fail(problem: string): never {
    const token = this.#tokens[Math.min(this.#index, this.#tokens.length - 1)];
    const isMultiline = (this.#tokens.at(-1)?.line ?? 1) > 1;
    const lineText = isMultiline ? `, line ${token?.line}` : '';
    const hint = this.#hasNoBreakSpace
      ? '; there is a no-break space, as web pages have them: type a plain one'
      : '';

    throw new JaasSyntaxError(this.#origin, `${lineText}: ${problem}${hint}`);
  }

  tryConsume(symbol: string): boolean {
    const token = this.#tokens[this.#index];
    if (token?.kind !== 'punctuation' || token.text !== symbol) return false;

    this.#index++;
    return true;
  }

  expectSymbol(symbol: string, location: string): void {
    if (!this.tryConsume(symbol)) this.fail(`${symbol} is missing ${location}`);
  }

  readText(description: string): string {
    const token = this.#tokens[this.#index];
    if (token?.kind !== 'text') this.fail(`${description} is missing`);
    if (token.isUnterminated === true) this.fail('a quote has no end on its line');

    this.#index++;
    return token.text;
  }

  parseModule(): JaasModule {
    const className = this.readText('the class of a login module');
    const flag = this.#tokens[this.#index]?.text.toUpperCase() ?? '';
    if (!CONTROL_FLAGS.has(flag)) {
      this.fail('"required" is missing after the class of a login module');
    }
    this.#index++;

    const options = new Map<string, string>();
    let lastOptionName = 'required';
    while (!this.tryConsume(';')) {
      if (this.isAtEnd) this.fail(`; is missing after the last option, ${lastOptionName}`);
      lastOptionName = this.#parseOption(options, lastOptionName);
    }

    return { className, options };
  }

  /**
   * Parses one `name=value` into `options`, and returns the name. Errors do not show the text after
   * an unquoted value, because it may be the rest of a password.
   */
  #parseOption(options: Map<string, string>, lastOptionName: string): string {
    const [key, equalsSign, value] = this.#tokens.slice(this.#index, this.#index + 3);
    if (key?.kind !== 'text' || equalsSign?.kind !== 'punctuation' || equalsSign.text !== '=') {
      this.fail(
        `what follows ${lastOptionName} is not an option (name="value"); put the value of ${lastOptionName} into quotes, and a ; after the last option`,
      );
    }
    if (value?.kind !== 'text') this.fail(`the value of ${key.text} is missing, or needs quotes`);

    this.#index += 2;
    options.set(key.text, this.readText(`the value of ${key.text}`));
    return key.text;
  }
}
