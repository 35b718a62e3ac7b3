/**
 * A typed client for the admin RPC, over the Unix socket or HTTP.
 *
 * ```ts
 * const client = createRpcClient({ endpoint: { socketPath }, token });
 * const { jobs } = await client.call("job.list", {});
 * ```
 *
 * The client imports only types from the method registry, so commands start without loading the server. A
 * problem document is thrown as an {@link AlthingError} with the same code, message and facts.
 */
import type { IncomingMessage } from "node:http";
import { unescape as percentDecoded } from "node:querystring";
import { AlthingError } from "../../crypto/error.ts";
import type { NodeEvent, ProblemDocument } from "../api/call.ts";
import { WARNING_HEADER } from "../api/endingSoon.ts";
import { STARTING_CALL_MS, STARTING_METHODS } from "../api/jobs/slowStarts.ts";
import { UNTIMED_METHODS } from "../api/untimedMethods.ts";
import { USER_HEADER } from "../api/user.ts";
import { sseEvents } from "./eventStreamReader.ts";
import type { MethodName, ParamsOf, ResultOf } from "./methods/index.ts";

// Importing node:http evaluates its lazy exports and loads all of `fetch`: 50 ms of a 200 ms CLI command.
const { request: httpRequest } = process.getBuiltinModule("node:http");

/** Where a node listens: its Unix socket, by default `rpc.sock` in its data directory, or the URL of `rpc.http`. */
export type Endpoint = { readonly socketPath: string } | { readonly url: string };

/** A client of one node's admin RPC. Each call has its own connection, so there is nothing to close. */
export interface RpcClient {
	/**
	 * Calls a method. Throws the server's error, `rpc.not_running` if no node is listening, or `rpc.timeout`.
	 */
	call<Name extends MethodName>(
		name: Name,
		params: ParamsOf<Name>,
		options?: { signal?: AbortSignal; timeoutMs?: number },
	): Promise<ResultOf<Name>>;
	/** Downloads a model file from a path that `model.export` returned. */
	download(path: string): Promise<Uint8Array>;
	/** Yields events until the connection closes. Calls `connected` once the connection is established. */
	events(options: {
		after?: number | undefined;
		job?: string | undefined;
		signal?: AbortSignal | undefined;
		connected?: () => void;
	}): AsyncGenerator<NodeEvent, void, void>;
}

/** The default time limit. Pass `timeoutMs` for a method whose own limit is longer. */
const CALL_TIMEOUT_MS = 150_000;
/** Four keep-alive intervals. A stream that is silent for this long is considered dead. */
const STREAM_SILENCE_MS = 60_000;
/** Just under the longest string that Node.js can parse. A job's CSV report repeats its labels on every row. */
const MAX_ANSWER_BYTES = 500 * 1024 * 1024;
const MAX_DOWNLOAD_BYTES = 2 * 1024 * 1024 * 1024;

/** @returns 0 for no limit */
function timeoutMsOf(method: MethodName): number {
	if (UNTIMED_METHODS.has(method)) return 0;
	return CALL_TIMEOUT_MS + (STARTING_METHODS.has(method) ? STARTING_CALL_MS : 0);
}

/**
 * Returns a client that calls the node at `endpoint` with an access token. It does not connect until it is used.
 * @param options.user the name to record with the data directory's token. Other tokens have their own.
 * @param options.onWarning receives the node's sentence with each answer while the token is about to expire
 */
export function createRpcClient(options: {
	endpoint: Endpoint;
	token: string;
	user?: string | undefined;
	onWarning?: (sentence: string) => void;
}): RpcClient {
	const { endpoint, token, user, onWarning } = options;
	const named = user === undefined ? {} : { [USER_HEADER]: encodeURIComponent(user) };
	const base = "url" in endpoint ? endpoint.url.replace(/\/+$/, "") : "http://localhost";
	const name = "url" in endpoint ? endpoint.url : endpoint.socketPath;

	function open(
		method: "GET" | "POST",
		path: string,
		extra: {
			headers?: Record<string, string>;
			body?: string;
			timeoutMs: number;
			signal?: AbortSignal | undefined;
		},
	): Promise<IncomingMessage> {
		const send = base.startsWith("https:") ? process.getBuiltinModule("node:https").request : httpRequest;
		return new Promise((resolve, reject) => {
			const request = send(base + path, {
				method,
				headers: { authorization: `Bearer ${token}`, ...named, ...extra.headers },
				// Use one connection per call, so that no idle socket keeps the process alive.
				agent: false,
				timeout: extra.timeoutMs,
				...("socketPath" in endpoint ? { socketPath: endpoint.socketPath } : {}),
				...(extra.signal === undefined ? {} : { signal: extra.signal }),
			});
			request.once("response", resolve);
			request.once("timeout", () =>
				request.destroy(
					new AlthingError(
						"rpc.timeout",
						`The node at ${name} did not answer within ${extra.timeoutMs / 1000} s.`,
					),
				),
			);
			request.once("error", (error: NodeJS.ErrnoException) => reject(connectionError(error, name)));
			request.end(extra.body);
		});
	}

	async function read(response: IncomingMessage, limitBytes: number): Promise<Buffer> {
		const chunks: Buffer[] = [];
		let sizeBytes = 0;
		try {
			for await (const chunk of response as AsyncIterable<Buffer>) {
				sizeBytes += chunk.byteLength;
				if (sizeBytes > limitBytes) {
					throw new AlthingError("rpc.too_large", `The response exceeds the limit of ${limitBytes} bytes.`);
				}
				chunks.push(chunk);
			}
		} catch (error) {
			throw connectionError(error as NodeJS.ErrnoException, name);
		}
		return Buffer.concat(chunks);
	}

	async function expectOk(response: IncomingMessage): Promise<void> {
		if (response.statusCode === 200) return;
		throw problemError((await read(response, MAX_ANSWER_BYTES)).toString("utf8"), response.statusCode ?? 0);
	}

	return {
		async call(method, params, { signal, timeoutMs = timeoutMsOf(method) } = {}) {
			const response = await open("POST", `/rpc/v1/${method}`, {
				headers: { "content-type": "application/json" },
				body: JSON.stringify(params),
				timeoutMs,
				signal,
			});
			await expectOk(response);
			const warning = response.headers[WARNING_HEADER];
			if (typeof warning === "string") onWarning?.(percentDecoded(warning));
			// The server has already validated the result against the method's schema.
			return JSON.parse((await read(response, MAX_ANSWER_BYTES)).toString("utf8"));
		},
		async download(path) {
			const response = await open("GET", path, { timeoutMs: CALL_TIMEOUT_MS });
			await expectOk(response);
			return read(response, MAX_DOWNLOAD_BYTES);
		},
		async *events({ after, job, signal, connected }) {
			const query = job === undefined ? "" : `?job=${encodeURIComponent(job)}`;
			const response = await open("GET", `/events${query}`, {
				headers: after === undefined ? {} : { "last-event-id": String(after) },
				timeoutMs: STREAM_SILENCE_MS,
				signal,
			});
			await expectOk(response);
			connected?.();
			try {
				yield* sseEvents(response);
			} catch (error) {
				throw connectionError(error as NodeJS.ErrnoException, name);
			} finally {
				response.destroy();
			}
		},
	};
}

function connectionError(error: NodeJS.ErrnoException, name: string): Error {
	if (error instanceof AlthingError) return error;
	switch (error.code) {
		case "ENOENT":
		case "ECONNREFUSED":
			return new AlthingError(
				"rpc.not_running",
				`No node answers at ${name}. Start it with \`althing start\`.`,
				{ endpoint: name },
				{ cause: error },
			);
		case "EACCES":
		case "EPERM":
			return new AlthingError(
				"rpc.forbidden",
				`Permission denied for ${name}: it belongs to another user.`,
				{ endpoint: name },
				{ cause: error },
			);
		case "ABORT_ERR":
			return error;
		default:
			return new AlthingError(
				"rpc.connection_lost",
				`The connection to the node at ${name} was lost: ${error.message}`,
				{ endpoint: name },
				{ cause: error },
			);
	}
}

function problemError(text: string, status: number): AlthingError {
	try {
		const problem = JSON.parse(text) as ProblemDocument;
		if (typeof problem.code === "string" && typeof problem.detail === "string") {
			return new AlthingError(problem.code, problem.detail, problem.facts ?? {});
		}
	} catch {
		// The body is not a problem document, so the server is not a node.
	}
	return new AlthingError(
		"rpc.unexpected_answer",
		`The server is not an Althing node (HTTP status ${status}).`,
		{ status },
	);
}
