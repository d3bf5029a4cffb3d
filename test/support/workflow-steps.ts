/** Reads the manual's examples for GitHub Actions: a whole workflow, a part of a job, or only its steps. */
import { parse } from 'yaml';

interface Step {
  readonly run?: string;
  readonly uses?: string;
  readonly with?: Readonly<Record<string, string | number>>;
}

interface Job {
  readonly steps: readonly Step[];
  readonly strategy?: { readonly matrix: Readonly<Record<string, readonly string[]>> };
}

/** A step that uses a variable of the matrix appears once for each of its values. */
export function listWorkflowSteps(text: string): Step[] {
  const value = parse(text) as Step[] | Job | { jobs: Record<string, Job> };
  if (Array.isArray(value)) return value;

  const jobs = 'jobs' in value ? Object.values(value.jobs) : [value];
  return jobs.flatMap(({ steps, strategy }) =>
    steps.flatMap((step) => {
      const [reference, name = ''] = /\$\{\{ matrix\.(\w+) \}\}/.exec(step.run ?? '') ?? [];
      if (reference === undefined) return [step];

      const values = strategy?.matrix[name];
      if (values === undefined) throw new Error(`the job has no ${reference}`);
      return values.map((one) => ({ ...step, run: step.run?.replaceAll(reference, one) ?? '' }));
    }),
  );
}
