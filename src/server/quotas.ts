/**
 * Client quotas. The window sizes come from the settings, and the limits come from the metadata
 * image.
 */
import type { BrokerConfigs } from '../config/reader.ts';
import type { Controller, Metadata } from '../host/metadata/controller.ts';
import type { MutationQuotaCheck } from '../machine/metadata/decision.ts';
import { ClientQuotas } from '../machine/quota/client-quotas.ts';
import type { QuotaWindows } from '../machine/quota/windowed-rate.ts';
import type { Clock } from '../world/clock.ts';

export const readQuotaWindows = (settings: BrokerConfigs): QuotaWindows => ({
  count: settings.int('quota.window.num'),
  sizeMs: settings.int('quota.window.size.seconds') * 1000,
});

/**
 * Returns the client quotas. A changed quota is in force by the time AlterClientQuotas is answered.
 */
export function createClientQuotas(
  controller: Controller & Metadata,
  settings: BrokerConfigs,
): ClientQuotas {
  const controllerWindows = {
    count: settings.int('controller.quota.window.num'),
    sizeMs: settings.int('controller.quota.window.size.seconds') * 1000,
  };
  const quotas = new ClientQuotas({ windows: readQuotaWindows(settings), controllerWindows });

  const { clientQuotas } = controller.image;
  if (clientQuotas.size > 0) quotas.configure(clientQuotas);
  controller.onChange((changes) => {
    if (changes.some(({ kind }) => kind === 'clientQuotasChanged')) quotas.configure(clientQuotas);
  });

  return quotas;
}

/**
 * Returns a factory of checks of the controller mutation quota, for the topics that this broker
 * creates itself, including internal ones. The broker is charged like an anonymous client whose
 * client id is its node id.
 */
export function createBrokerMutationQuota(
  quotas: ClientQuotas,
  nodeId: number,
  clock: Clock,
): () => MutationQuotaCheck {
  const brokerAsClient = { user: 'ANONYMOUS', clientId: String(nodeId) };
  return () =>
    quotas.mutation.createRequestQuota(brokerAsClient, {
      isStrict: true,
      now: () => clock.monotonic(),
    }).tryConsume;
}
