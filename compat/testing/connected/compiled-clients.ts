/** The clients for Java and Go. */
import type { Client } from './client.ts';

export const COMPILED_CLIENTS: Client[] = [];
