/** Shows where the record of a dead letter or a retry came from, and why it has failed. */
import type { ComponentChildren, JSX } from 'preact';
import { buildPageUrl } from '../address.ts';
import { sanitizeText, sanitizeToSingleLine } from '../sanitize.ts';
import type { DeadLetterOrigin, RecordFailure } from './dead-letter.ts';
import { toMessageId } from './message.ts';

interface FailureSummaryProps {
  readonly failure: RecordFailure;
  /** Buttons beside the origin. */
  readonly children: ComponentChildren;
}

export function FailureSummary({ failure, children }: FailureSummaryProps): JSX.Element {
  const { origin, isRetry, reason, stackTrace } = failure;
  const title = isRetry ? 'Retry' : 'Dead letter';

  return (
    <section class="failure" aria-label={title}>
      <header>
        <p>
          <strong>{title}</strong> from <OriginLink origin={origin} />
        </p>
        {children}
      </header>
      {reason !== '' && <pre class="error">{sanitizeText(reason)}</pre>}
      {isRetry && <p class="dim">The application retries this record itself.</p>}
      {stackTrace !== '' && (
        <details class="content">
          <summary>Stack trace</summary>
          <pre>{sanitizeText(stackTrace)}</pre>
        </details>
      )}
    </section>
  );
}

function OriginLink({ origin }: { readonly origin: DeadLetterOrigin }): JSX.Element {
  const { topic, partition, offset } = origin;
  const hasPosition = partition !== undefined && offset !== undefined;
  const open = hasPosition ? toMessageId({ partition, offset }) : undefined;

  return (
    <a href={buildPageUrl(['topics', topic], { open })} data-page>
      {sanitizeToSingleLine(topic)}
      {hasPosition && `, partition ${partition}, offset ${offset}`}
    </a>
  );
}
