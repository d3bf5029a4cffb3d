/** The codecs of all APIs, including the versions that only releases before 4.0 serve. */
import { APIS, type Api, type ApiName } from '../../wire/generated/apis.ts';
import { OLDER_APIS, type OlderApi } from '../../wire/generated/older/older-apis.ts';

export const APIS_WITH_ALL_VERSIONS = Object.fromEntries(
  (Object.keys(APIS) as ApiName[]).map((name) => [
    name,
    withOlderVersions(APIS[name], OLDER_APIS[name]),
  ]),
) as unknown as typeof APIS;

function withOlderVersions(api: Api, olderApi: OlderApi | undefined): Api {
  if (olderApi === undefined) return api;

  const { minVersion } = api;
  const selectCodec = (version: number): OlderApi => (version < minVersion ? olderApi : api);
  return {
    ...api,
    minVersion: olderApi.minVersion,
    readRequest: (reader, version) => selectCodec(version).readRequest(reader, version),
    writeRequest: (writer, message, version) =>
      selectCodec(version).writeRequest(writer, message, version),
    readResponse: (reader, version) => selectCodec(version).readResponse(reader, version),
    writeResponse: (writer, message, version) =>
      selectCodec(version).writeResponse(writer, message, version),
  };
}
