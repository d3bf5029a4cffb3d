/** Adapts the summary that `--detach` compares to a project, whose file may be edited. */
import { basename } from 'node:path';
import { readTextFile } from '../../../basics/file-text.ts';
import { tryOrUndefined } from '../../../basics/thrown.ts';
import { isProfilePath } from '../../../library/like-option.ts';
import type { DescribedSources } from '../../../library/options.ts';
import { NodeFiles } from '../../../world/node/node-files.ts';
import { computeOptionChecksum } from '../../background/option-checksum.ts';
import { getLabel, type OptionSummary } from '../../background/option-summary.ts';

/** The running process takes care of these itself. */
const EDITED_OPTIONS: readonly string[] = ['topics', 'schemas', 'clusterId'];

export function summarizeProject(
  summary: OptionSummary,
  { description, sources, topics }: Pick<DescribedSources, 'description' | 'sources' | 'topics'>,
): OptionSummary {
  const { entries, project } = description;
  const options = { ...summary.options };
  const givenLabels = new Set<string>();

  for (const { option, value, origin } of entries) {
    const label = getLabel(option, value);
    if (origin.kind !== 'file') givenLabels.add(label);
    else if (EDITED_OPTIONS.includes(option)) Reflect.deleteProperty(options, label);
    else if (option === 'like' && isProfilePath(value as string)) {
      const text = tryOrUndefined(() => readTextFile(new NodeFiles(), value as string));
      options[basename(value as string)] = computeOptionChecksum(text ?? '');
    }
  }

  for (const { name, mayHaveFewerReplicas } of topics) {
    if (mayHaveFewerReplicas) givenLabels.add(`--topic ${name}`);
  }
  for (const { origin, values } of sources) {
    for (const name of values.keys()) {
      if (origin === project?.file) givenLabels.delete(name);
      else givenLabels.add(name);
    }
  }
  return { ...summary, options, givenLabels: [...givenLabels] };
}
