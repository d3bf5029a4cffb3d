/** Injects faults into requests, and counts the requests that each fault has hit. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { FaultList } from '../../control/operations/faults.ts';
import { ask, at, type RequestOptions } from '../control-client.ts';
import { counted, span } from '../formatting.ts';
import { useIdentity } from '../identity.ts';
import { ChangeForm, notify } from '../parts/change.tsx';
import { SelectField, TextField } from '../parts/fields.tsx';
import { line } from '../plain.ts';
import { useWatched } from '../watching.ts';

type Fault = FaultList['faults'][number];

const EFFECTS: Readonly<Record<Fault['effect'], string>> = {
  error: 'returns an error',
  delay: 'is delayed',
  hold: 'is held until you release it',
  pretend: 'is confirmed, but not stored',
  disconnect: 'closes the connection',
  silence: 'gets no response',
};
const APIS = [
  'Produce',
  'Fetch',
  'Metadata',
  'FindCoordinator',
  'JoinGroup',
  'Heartbeat',
  'OffsetCommit',
  'InitProducerId',
  'EndTxn',
];

type Moment = 'before' | 'after';
type Times = '1' | '3' | 'always';

const MOMENTS: Readonly<Record<Moment, string>> = { before: 'before processing', after: 'after processing' };
const TIMES: Readonly<Record<Times, string>> = { '1': 'once', '3': 'three times', always: 'every time' };

interface Plan {
  readonly api: string;
  readonly effect: Fault['effect'];
  readonly error: string;
  readonly delayMs: string;
  readonly when: Moment;
  readonly often: Times;
  readonly topic: string;
}

const FIRST: Plan = {
  api: 'Produce',
  effect: 'error',
  error: 'NOT_LEADER_OR_FOLLOWER',
  delayMs: '5000',
  when: 'before',
  often: '1',
  topic: '',
};

export function Faults(): JSX.Element {
  const { value, refresh } = useWatched<FaultList>('faults');
  const isCluster = useIdentity().value?.isCluster === true;
  const [plan, setPlan] = useState(FIRST);
  const { api, effect, error, delayMs, when, often, topic } = plan;
  const on =
    <N extends keyof Plan>(name: N) =>
    (value: Plan[N]): void =>
      setPlan({ ...plan, [name]: value });
  const set = async (): Promise<void> => {
    await ask('faults', {
      method: 'POST',
      body: {
        api: api.trim(),
        effect,
        when,
        ...(effect === 'error' ? { error: error.trim() } : {}),
        ...(effect === 'delay' ? { delayMs: Number(delayMs) } : {}),
        ...(topic.trim() === '' ? {} : { scope: { topic: topic.trim() } }),
        ...(often === 'always' ? { everyTime: true } : { times: Number(often) }),
      },
    });
    notify('The fault applies from the next request on');
    refresh();
  };
  // Each broker of a cluster has its own ids.
  const placeOf = ({ broker }: Fault): RequestOptions => (isCluster ? { query: { broker } } : {});
  const remove = async (fault: Fault): Promise<void> => {
    await ask(at`faults/${String(fault.id)}`, { method: 'DELETE', ...placeOf(fault) });
    refresh();
  };
  const end = async (fault: Fault, how: 'release' | 'drop'): Promise<void> => {
    await ask(at`faults/${String(fault.id)}/${how}`, { method: 'POST', ...placeOf(fault) });
    refresh();
  };
  return (
    <section class="bench is-wide">
      <h2>Faults</h2>
      <p class="dim">Make a request fail, before or after the broker processes it, and see how your client reacts.</p>
      <ul class="rows">
        {(value?.faults ?? []).map((fault) => (
          <li key={`${fault.broker} ${fault.id}`} class={fault.isOver ? 'dim' : undefined}>
            <span class="name">{sentenceOf(fault)}</span>
            <small>{fault.hits.length === 0 ? 'no requests hit yet' : `${counted(fault.hits.length, 'request')} hit`}</small>
            {fault.held > 0 && <ChangeForm label="Release" change={() => end(fault, 'release')} isQuiet />}
            {fault.held > 0 && <ChangeForm label="Drop" change={() => end(fault, 'drop')} isQuiet />}
            <ChangeForm label="Remove" change={() => remove(fault)} isQuiet />
          </li>
        ))}
      </ul>
      <ChangeForm label="Add the fault" change={set}>
        <div class="fields wraps">
          <TextField label="Request" value={api} onChange={on('api')} suggestions={APIS} required />
          <SelectField label="Effect" value={effect} options={EFFECTS} onChange={on('effect')} />
          {effect === 'error' && <TextField label="Error" value={error} onChange={on('error')} required />}
          {effect === 'delay' && (
            <TextField label="Milliseconds" type="number" min="0" value={delayMs} onChange={on('delayMs')} required />
          )}
          <SelectField label="When" value={when} options={MOMENTS} onChange={on('when')} />
          <SelectField label="How often" value={often} options={TIMES} onChange={on('often')} />
          <TextField label="Topic" value={topic} onChange={on('topic')} placeholder="any" />
        </div>
      </ChangeForm>
    </section>
  );
}

function sentenceOf({ api, effect, error, delayMs, when, scope }: Fault): string {
  const what = { ...EFFECTS, error: `returns ${error}`, delay: `is delayed by ${span(delayMs ?? 0)}`, hold: 'is held' }[effect];
  const where = Object.entries(scope).map(([name, value]) => `${name} ${value}`);
  return line(
    `${api} ${what}${when === 'after' ? ', after processing' : ''}${where.length === 0 ? '' : ` (${where.join(', ')})`}`,
  );
}
