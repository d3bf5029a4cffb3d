/** Types of the contract's JSON files. */
export interface Field {
  name: string;
  type: string;
  versions: string;
  nullable?: string;
  tagged?: string;
  tag?: number;
  default?: unknown;
  flexible?: string;
  ignorable?: boolean;
  mapKey?: boolean;
  fields?: Field[];
}

/** The version of the header for each range of a message's versions, such as `{ "0-11": 1, "12+": 2 }`. */
export type HeaderVersions = Readonly<Record<string, number>>;

export interface Side {
  versions?: string;
  flexible?: string;
  /** Only for requests and responses. If it is missing, the flexible versions decide. */
  headerVersions?: HeaderVersions;
  fields: Field[];
  structs?: { name: string; versions?: string; fields: Field[] }[];
}

export interface Api {
  name: string;
  key: number;
  listeners: string[];
  versions: string;
  /** Versions before these, which only older releases serve. */
  older?: string;
  /** Missing where `versions` is `none`. */
  flexible?: string;
  latestVersionUnstable?: boolean;
  request?: Side;
  response?: Side;
}

export interface Rec extends Side {
  name: string;
  family: string;
  framing: string;
  key?: number;
  keySchema?: Side;
  valueSchema?: Side;
}
