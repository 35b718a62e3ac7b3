/** Resource limits of the admin RPC. */
import type { RateLimit } from "./rateLimit.ts";

export interface RpcLimits {
	/** The maximum size of a JSON request body. */
	readonly bodyBytes: number;
	/** The time limit for methods that do not define their own. */
	readonly callTimeoutMs: number;
	/** The time limit for a client to send its request. */
	readonly requestTimeoutMs: number;
	/** The rate limit per token. */
	readonly rate: RateLimit;
	/** The rate limit shared by all unauthenticated requests. */
	readonly unauthenticatedRate: RateLimit;
	/** The maximum number of open event streams. */
	readonly streams: number;
	readonly connections: number;
}

export const defaultLimits: RpcLimits = {
	bodyBytes: 1024 * 1024,
	callTimeoutMs: 30_000,
	requestTimeoutMs: 20_000,
	rate: { burst: 100, perSecond: 50 },
	unauthenticatedRate: { burst: 20, perSecond: 2 },
	streams: 32,
	connections: 128,
};
