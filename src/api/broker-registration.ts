/**
 * BrokerRegistration, versions 0 to 4 (KIP-631, KIP-858): a broker joins the cluster. Only
 * controllers serve it.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler } from './context.ts';

export const brokerRegistration: Handler<'brokerRegistration'> = async (
  request,
  { clusterId, controller },
) => {
  if (request.clusterId !== clusterId) {
    return { throttleTimeMs: 0, errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID, brokerEpoch: -1 };
  }

  const { error, brokerEpoch } = await controller.submit('registerRemoteBroker', request);
  return { throttleTimeMs: 0, errorCode: error, brokerEpoch };
};
