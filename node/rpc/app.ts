/**
 * The admin RPC's HTTP request handler. server.ts provides the listeners.
 *
 * Each request is checked in this order: Host and Origin, token or session, rate limit, role, size, and
 * parameters. It then runs under a time limit. The Host, Origin and content type checks, and the absence of
 * CORS headers, stop a web page that uses DNS rebinding or a plain form. Tokens stop other local users, and
 * the limits stop runaway clients.
 */

import type { IncomingMessage, ServerResponse } from "node:http";
import { toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { sha256 } from "../../crypto/primitives/hash.ts";
import { explainIssues, type Issue, issueText, keyOf } from "../../src/yaml/issues.ts";
import type { CallContext, Caller } from "../api/call.ts";
import type { Role } from "../api/common.ts";
import { WARNING_HEADER } from "../api/endingSoon.ts";
import { problemOf, problemReply } from "../api/http/problems.ts";
import { jsonReply, type Reply, sendReply } from "../api/http/reply.ts";
import { explainingTo } from "../api/jobs/codeFailure.ts";
import { modelFormat } from "../api/jobs/models.ts";
import type { Services } from "../api/services.ts";
import { UNTIMED_METHODS } from "../api/untimedMethods.ts";
import type { CallEntries } from "./auditEntries.ts";
import type { DashboardOnDemand } from "./dashboard/onDemand.ts";
import type { EventHub } from "./events.ts";
import {
	Access,
	type AccessOptions,
	bearerOf,
	type ListenerBindings,
	refuseForeign,
	refuseRole,
} from "./http/access.ts";
import { EVENT_STREAM_HEADERS, writeEvents } from "./http/eventStream.ts";
import { HttpRequest } from "./http/request.ts";
import { methods } from "./methods/index.ts";
import { openApiDocument } from "./openapi.ts";
import { listNamedPaths } from "./pathParams.ts";
import type { Method } from "./registry.ts";
import { visibleEvents, visibleResult } from "./visibility/visibility.ts";

/** The part of a pino logger the RPC uses. */
export interface Log {
	info(facts: object, message: string): void;
	warn(facts: object, message: string): void;
	error(facts: object, message: string): void;
}

export interface AppOptions extends AccessOptions {
	readonly dashboard: DashboardOnDemand;
	readonly services: Services;
	readonly events: EventHub;
	/** Records calls and refusals in the audit log. */
	readonly calls?: CallEntries | undefined;
	readonly log: Log;
	readonly version: string;
	/** Aborts when the server stops, which ends calls and streams. */
	readonly stopping: AbortSignal;
}

/** A request and what is known about it so far. A refusal records these fields in the audit log. */
interface Exchange {
	readonly request: HttpRequest;
	readonly listener: ListenerBindings;
	caller?: Caller;
	method?: string;
}

type Authenticated = Exchange & { readonly caller: Caller };

const readers: readonly Exclude<Role, "admin">[] = ["data_scientist", "privacy_officer", "auditor"];

export class RpcApp {
	readonly #options: AppOptions;
	readonly #access: Access;
	#openApi: string | undefined;
	#streams = 0;

	constructor(options: AppOptions) {
		this.#options = options;
		this.#access = new Access(options);
	}

	/** Never rejects. */
	async serve(
		incoming: IncomingMessage,
		response: ServerResponse,
		listener: ListenerBindings,
	): Promise<void> {
		try {
			const exchange = { request: new HttpRequest(incoming, response), listener };
			await sendReply(response, await this.#route(exchange).catch((error) => this.#refuse(exchange, error)));
		} catch (error) {
			if (problemOf(error).status >= 500) this.#options.log.error({ err: error }, "admin call failed");
			if (response.headersSent) response.destroy();
			else await sendReply(response, problemReply(error));
		}
	}

	async #route(exchange: Exchange): Promise<Reply> {
		const { request, listener } = exchange;
		refuseForeign(request, listener);
		const { pathname } = request.url;
		const [first, ...rest] = request.segments();
		const reads = request.method === "GET" || request.method === "HEAD";

		// These routes need no token, because they describe the software and not this node.
		if (reads && pathname === "/openapi.json") return this.#describe();
		if (reads && pathname === "/" && listener.sessionsOnly)
			return { status: 302, headers: { location: "/dashboard/" } };
		if (first === "dashboard") return this.#page(request, rest.join("/"));

		const known = Object.assign(exchange, { caller: this.#access.authenticate(request, listener) });
		this.#access.count(known.caller);
		const names = (least: number, most: number) =>
			rest.length >= least && rest.length <= most && !rest.includes("");
		if (request.method === "POST" && first === "rpc" && rest[0] === "v1" && names(2, 2))
			return this.#call(known, rest[1]!);
		if (reads && pathname === "/events") return this.#events(known);
		if (reads && first === "models" && names(2, 3))
			return this.#modelFile(known, rest[0]!, rest[1]!, rest[2]);
		throw pathname.startsWith("/rpc/v1/")
			? new AlthingError("rpc.method_not_allowed", `Methods are called with POST, not ${request.method}.`)
			: new AlthingError("rpc.not_found", `There is nothing at ${pathname}. See /openapi.json.`);
	}

	#describe(): Reply {
		this.#openApi ??= JSON.stringify(openApiDocument(methods.values(), this.#options.version));
		return { headers: { "content-type": "application/json" }, body: this.#openApi };
	}

	async #page(request: HttpRequest, name: string): Promise<Reply> {
		const answer = await (await this.#options.dashboard.load()).answer(
			request,
			name,
			bearerOf(request) ?? "",
		);
		return typeof answer === "string" ? this.#access.refuseStranger(answer) : answer;
	}

	async #call(exchange: Authenticated, name: string): Promise<Reply> {
		const { services, tokens, dashboard, calls, limits } = this.#options;
		const method = methods.get(name);
		if (method === undefined) {
			const message = `There is no method "${name}" in Althing ${this.#options.version}, which this node runs. If the client is newer, upgrade the node and restart it. Otherwise see /openapi.json.`;
			throw new AlthingError("rpc.unknown_method", message, { method: name });
		}
		enter(exchange, method);
		const given = await exchange.request.json(method.bodyBytes ?? limits.bodyBytes);
		const params = method.params.safeParse(given);
		if (!params.success) throw invalidParams(method.name, explainIssues(method.params, given, params.error));
		if (exchange.caller.session !== undefined)
			for (const path of listNamedPaths(method, params.data)) await services.files.requireAllowed(path);
		await calls?.logCall(exchange.caller, method.name);
		const timeoutMs = UNTIMED_METHODS.has(name) ? Infinity : (method.timeoutMs ?? limits.callTimeoutMs);
		const result = await this.#withinTime(exchange, timeoutMs, (call) =>
			explainingTo(call.caller, method.handler({ ...call, services, tokens, dashboard }, params.data)),
		);
		const reply = jsonReply(visibleResult(method, result, exchange.caller.role));
		const warning = tokens.warningFor(exchange.caller.tokenId);
		if (warning === undefined) return reply;
		return { ...reply, headers: { ...reply.headers, [WARNING_HEADER]: encodeURIComponent(warning) } };
	}

	async #events(exchange: Authenticated): Promise<Reply> {
		const { services, events, calls, limits, stopping } = this.#options;
		const { caller, request, listener } = exchange;
		enter(exchange, { name: "events", roles: readers });
		await calls?.logCall(caller, "events");
		const after = parseEventId(request.header("last-event-id"));
		if (this.#streams >= limits.streams) {
			throw new AlthingError(
				"rpc.too_many_streams",
				`The limit of ${limits.streams} open event streams has been reached.`,
				{
					limit: limits.streams,
				},
			);
		}
		if (request.method === "HEAD") return { headers: EVENT_STREAM_HEADERS };
		const source = {
			follow(signal: AbortSignal) {
				const followed = events.follow(signal, {
					after,
					job: request.url.searchParams.get("job") ?? undefined,
				});
				return visibleEvents(followed, { caller, services });
			},
			mayContinue: () => this.#access.holds(caller, request, listener),
			signal: AbortSignal.any([request.signal, stopping]),
		};
		this.#streams += 1;
		return {
			headers: EVENT_STREAM_HEADERS,
			body: (stream) => writeEvents(stream, source).finally(() => this.#streams--),
		};
	}

	async #modelFile(
		exchange: Authenticated,
		listed: string,
		formatName: string,
		file?: string,
	): Promise<Reply> {
		const { services, calls, limits } = this.#options;
		enter(exchange, { name: "models", roles: ["data_scientist"] });
		const [model = "", hash] = listed.split("~");
		const format = modelFormat.safeParse(formatName);
		const artifacts = format.success
			? await this.#withinTime(exchange, limits.callTimeoutMs, (call) =>
					services.models.artifacts({ model, format: format.data, sha256: hash }, call),
				)
			: [];
		const artifact = file === undefined ? artifacts[0] : artifacts.find(({ name }) => name === file);
		if (artifact === undefined) {
			const message = `There is no such file of model "${model}". See model.export.`;
			throw new AlthingError("model.not_found", message, { model });
		}
		if (hash !== undefined && hash !== toHex(sha256(artifact.bytes))) {
			const message = `The listed file of model "${model}" is no longer kept. Export the model again.`;
			throw new AlthingError("model.not_found", message, { model });
		}
		await calls?.logExport(exchange.caller, formatName, artifact);
		const headers = {
			"content-type": artifact.mediaType,
			"content-disposition": `attachment; filename*=UTF-8''${encodeURIComponent(artifact.name)}`,
			"x-content-type-options": "nosniff",
			"cache-control": "no-store",
		};
		return { headers, body: artifact.bytes };
	}

	/**
	 * Runs `work` under a time limit, or Infinity. Its signal also aborts when the client disconnects or the server stops.
	 */
	async #withinTime<T>(
		{ request, caller }: Authenticated,
		timeoutMs: number,
		work: (call: CallContext) => Promise<T>,
	): Promise<T> {
		const { stopping } = this.#options;
		const timeout = new AbortController();
		const signal = AbortSignal.any([timeout.signal, request.signal, stopping]);
		const late = Promise.withResolvers<never>();
		const expire = () => {
			late.reject(
				new AlthingError("rpc.timeout", `The node did not finish within ${timeoutMs / 1000} s.`, {
					timeoutMs,
				}),
			);
			timeout.abort();
		};
		const timer = timeoutMs === Infinity ? undefined : setTimeout(expire, timeoutMs);
		const stop = () => late.reject(new AlthingError("rpc.stopping", "The node is stopping."));
		stopping.addEventListener("abort", stop, { once: true });
		try {
			if (stopping.aborted) stop();
			return await Promise.race([work({ caller, signal }), late.promise]);
		} finally {
			clearTimeout(timer);
			stopping.removeEventListener("abort", stop);
		}
	}

	async #refuse({ request, caller, method = "unknown" }: Exchange, error: unknown): Promise<Reply> {
		const { log, calls } = this.#options;
		const { status, code, facts } = problemOf(error);
		const logged = { code, method: request.url.pathname, caller: caller?.tokenName };
		if (status >= 500 && code !== "rpc.stopping") log.error({ ...logged, err: error }, "admin call failed");
		else log.info(logged, "admin call refused");
		const entered =
			caller === undefined
				? calls?.logFailedAuthentication(String(facts.token ?? code))
				: calls?.logRefusal(caller, method, code);
		// A journal failure stops the node separately. The caller still receives the reason for the refusal.
		await entered?.catch(() => undefined);
		return problemReply(error);
	}
}

/** @throws AlthingError `rpc.forbidden` */
function enter(exchange: Authenticated, method: Pick<Method, "name" | "roles" | "needsToken">): void {
	exchange.method = method.name;
	refuseRole(exchange.caller, method);
}

function parseEventId(text: string | undefined): number | undefined {
	if (text === undefined || text === "") return undefined;
	const id = Number(text);
	if (/^\d+$/.test(text) && Number.isSafeInteger(id)) return id;
	throw new AlthingError("rpc.invalid_query", "Last-Event-ID must be the ID of an event from this node.", {});
}

export function invalidParams(method: string, all: readonly Issue[]): AlthingError {
	const issues = all.slice(0, 20).map((issue) => ({ path: keyOf(issue), message: issue.message }));
	const sentences = all.slice(0, 3).map((issue) => issueText(issue));
	return new AlthingError(
		"rpc.invalid_params",
		`${method} has invalid parameters. ${sentences.join("; ")}.`,
		{
			issues,
		},
	);
}
