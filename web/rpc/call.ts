/** The admin RPC client: `const { jobs } = await call("job.list", {})`. */
import { RpcError } from "./error.ts";
import { endSession, session, tokenWarning } from "./session.ts";
import type { MethodName, ParamsOf, ProblemDocument, ResultOf } from "./types.ts";

interface Sending {
	readonly method?: "GET" | "POST" | "DELETE";
	readonly json?: unknown;
	/** The secret to authenticate with. Defaults to the session's. */
	readonly secret?: string;
	readonly signal?: AbortSignal | undefined;
}

/**
 * Sends one request to the node. A 401 ends the session.
 * @throws RpcError the node's error, or `rpc.not_running`
 */
export async function send(path: string, sending: Sending = {}): Promise<Response> {
	const { method = "GET", json, secret = session.peek()?.secret, signal = null } = sending;
	const response = await fetch(path, {
		method,
		signal,
		headers: { authorization: `Bearer ${secret}`, "content-type": "application/json" },
		body: json === undefined ? null : JSON.stringify(json),
	}).catch(() => undefined);
	if (response?.ok) return response;
	// A proxy's error response is not a problem document.
	const error = new RpcError(
		response?.headers.get("content-type") === "application/problem+json"
			? ((await response.json()) as ProblemDocument)
			: { code: "rpc.not_running", status: 0, detail: "The node is not responding.", facts: {} },
	);
	if (error.status === 401 && secret === session.peek()?.secret) endSession(error.message);
	throw error;
}

/** @throws RpcError */
export async function call<Name extends MethodName>(
	name: Name,
	params: ParamsOf<Name>,
	signal?: AbortSignal,
): Promise<ResultOf<Name>> {
	const response = await send(`/rpc/v1/${name}`, { method: "POST", json: params, signal });
	tokenWarning.value = decodeURIComponent(response.headers.get("althing-warning") ?? "") || undefined;
	return (await response.json()) as ResultOf<Name>;
}
