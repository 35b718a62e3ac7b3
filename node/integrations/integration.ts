/** What an integration has of the node: the admin RPC's methods and events, the audit log, and collections of its own. */

import type { ModelFile, Role, Services } from "../api/services.ts";
import type { Logger } from "../logging/logger.ts";
import type { RpcClient } from "../rpc/client.ts";
import type { EventHub } from "../rpc/events.ts";
import type { Store } from "../store/index.ts";

/** The admin RPC without a socket or a token. It permits and shows what it would to a token of the same role. */
export interface LocalRpc extends Pick<RpcClient, "call"> {
	readonly events: EventHub["follow"];
	modelFiles(params: Parameters<Services["models"]["artifacts"]>[0]): Promise<readonly ModelFile[]>;
}

export interface IntegrationParts {
	readonly directory: string;
	readonly rpcAs: (role: Role) => LocalRpc;
	readonly publish: (event: Parameters<EventHub["publish"]>[0]) => void;
	readonly store: Pick<Store, "audit" | "collection">;
	readonly log: Pick<Logger, "info" | "warn">;
	/** Aborts when the node stops. */
	readonly signal: AbortSignal;
}
