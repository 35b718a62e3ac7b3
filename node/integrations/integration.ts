/**
 * The parts of the node that an integration may use: the admin RPC and its events, the audit log, and its own
 * collections.
 */

import type { NewEvent } from "../api/call.ts";
import type { Role } from "../api/common.ts";
import type { LocalRpc } from "../api/localRpc.ts";
import type { Logger } from "../logging/logger.ts";
import type { Connector } from "../outbound/connector.ts";
import type { Store } from "../store/index.ts";

export interface IntegrationParts {
	readonly directory: string;
	readonly connector: Connector;
	readonly rpcAs: (role: Role) => LocalRpc;
	readonly publish: (event: NewEvent) => void;
	readonly store: Pick<Store, "audit" | "collection">;
	readonly log: Pick<Logger, "info" | "warn">;
	/** Aborts when the node stops. */
	readonly signal: AbortSignal;
}
