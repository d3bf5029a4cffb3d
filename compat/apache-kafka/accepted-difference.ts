/** How the list of accepted differences describes each of them. */
import type { FactDiffers } from './damaged-logs/conditions.ts';
import type { Plain } from './differential/plain.ts';
import type { AnswersDiffer, GroupRequestCondition } from './differential/stream/conditions.ts';
import type * as tools from './tool-lines.ts';

export interface AcceptedDifference {
  /**
   * What the row applies to: the schema name of an API (`*` for all APIs), the type of a stored record, the class name of a tool
   * (`tools` for all tools), or the file name of a suite.
   */
  readonly what: string;
  /**
   * Selects a part of it. For an API or record: the path of a field, with `[]` for any array element, or the name of a case if
   * `how` is `differs`. For a tool: words that must be among its arguments. For a suite: a case, field or setting. Empty text
   * selects everything.
   */
  readonly path: string;
  /** How the values are still compared. */
  readonly how: How;
  readonly reason: string;
}

export type How =
  /** The field must be set on both sides or on neither. Zero, null and -1 count as not set. */
  | 'presence'
  /** Like `presence`, but zero counts as set. */
  | 'id'
  /** Compares the text without its timestamps. */
  | 'times'
  /** Compares the text without its random UUIDs. */
  | 'uuid'
  /** Does not compare the field. */
  | 'ignore'
  /** Does not compare the whole case. */
  | 'differs'
  /** Ignores the order: sorts array elements by this field or by their text, and sorts lines of text. */
  | { readonly sort: string }
  /** Compares only elements whose field starts with the prefix of this run. */
  | { readonly own: string }
  /** Ignores elements with these names. */
  | { readonly without: readonly string[] }
  /** Compares the text after this replacement. */
  | { readonly replace: RegExp; readonly by: string }
  /** Compares the result of this function, which receives the field. */
  | { readonly map: (value: Plain) => Plain }
  /** Leaves a request out of a random stream if this condition holds for it and its group. */
  | { readonly unsent: GroupRequestCondition }
  /** Leaves out a random input of one of Apache Kafka's classes if this condition holds. */
  | { readonly unasked: (input: unknown) => boolean }
  /** Compares the result of this function, which receives the lines that the tool printed. */
  | { readonly lines: (lines: tools.Lines) => tools.Lines }
  /** Ignores these values of the setting. */
  | { readonly values: RegExp }
  /** Accepts any difference between two responses in a random stream for which this condition holds. */
  | { readonly answers: AnswersDiffer }
  /** Accepts any difference in a fact about a damaged log for which this condition holds. */
  | { readonly fact: FactDiffers };
