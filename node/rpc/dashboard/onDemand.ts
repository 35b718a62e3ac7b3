/** Loads the dashboard and opens its port on first use. */

import { isIPv6 } from "node:net";
import { hostname } from "node:os";
import { AlthingError } from "#crypto/error.ts";
import type { Caller } from "../../api/call.ts";
import type { Role } from "../../api/common.ts";
import type { DoctorReport } from "../../api/operations/node.ts";
import type { ListedSession } from "../../api/operations/sessions.ts";
import { offersTokenSignIn } from "../../config/dashboard.ts";
import type { DashboardService } from "../registry.ts";
import type { Dashboard, DashboardOptions } from "./dashboard.ts";

/**
 * The Host headers that the dashboard's port accepts. Any port is accepted, because a tunnel may use a different
 * one. DNS rebinding requires a different host name.
 */
export const LOOPBACK_HOST = /^(localhost|127\.0\.0\.1|\[::1\])(:\d+)?$/;

interface Options extends DashboardOptions {
	/** `rpc.http`, which also serves the dashboard. */
	readonly http?:
		| { readonly host?: string; readonly port: number; readonly tls?: object | undefined }
		| undefined;
	/** Starts a loopback listener that accepts only sessions, and resolves with its origin. */
	listen(port: number): Promise<string>;
}

export class DashboardOnDemand implements DashboardService {
	/** @throws AlthingError `dashboard.disabled`, `dashboard.unavailable` */
	readonly load: () => Promise<Dashboard>;
	readonly #listen: () => Promise<string>;
	readonly #options: Options;
	#loaded: Dashboard | undefined;

	constructor(options: Options) {
		this.#options = options;
		this.#listen = untilSuccess(() => options.listen(options.settings.port));
		this.load = untilSuccess(async () => {
			if (!options.settings.enabled) {
				const message = "The dashboard is turned off on this node (dashboard.enabled in node.yaml).";
				throw new AlthingError("dashboard.disabled", message);
			}
			this.#loaded = await (await import("./dashboard.ts")).Dashboard.load(options);
			return this.#loaded;
		});
	}

	/** Opens a fixed port if people sign in on the page, because they never run `althing dashboard`. */
	async start(): Promise<void> {
		const { settings, log } = this.#options;
		if (!settings.enabled || settings.port === 0) return;

		if (settings.oidc !== undefined) await this.#listen();
		else if (offersTokenSignIn(settings))
			// This is on by default, so a taken port must not stop the node. The next link tries the port again.
			await this.#listen().catch((err) => log.warn({ err }, "dashboard not listening"));
	}

	tokenSignIn(): { url?: string } | undefined {
		const { settings, http } = this.#options;
		if (!settings.enabled || !offersTokenSignIn(settings)) return undefined;
		if (settings.port !== 0) return { url: `http://127.0.0.1:${settings.port}/dashboard/` };
		if (!http?.port) return {};

		const { host = "127.0.0.1", port, tls } = http;
		const name = ["0.0.0.0", "::"].includes(host) ? hostname() : isIPv6(host) ? `[${host}]` : host;
		return { url: `${tls ? "https" : "http"}://${name}:${port}/dashboard/` };
	}

	sessions(): ListedSession[] {
		return this.#loaded?.sessions.list() ?? [];
	}

	async revoke(id: string): Promise<ListedSession[]> {
		const ended = (await this.#loaded?.sessions.revoke(id)) ?? [];
		if (ended.length > 0) return ended;
		throw new AlthingError(
			"dashboard.session_not_found",
			`No open session matches "${id}". See \`althing session ls\`.`,
			{ id },
		);
	}

	async checks(): Promise<DoctorReport["checks"]> {
		const { settings, http } = this.#options;
		if (!settings.enabled || settings.oidc === undefined) return [];
		const remedy = missingListener(new URL(settings.oidc.origin), settings.port, http);
		if (remedy !== undefined) {
			const detail = `the node is not listening for browser connections at ${settings.oidc.origin}`;
			return [{ name: "sign-in", state: "failed", detail, remedy }];
		}
		const { oidc } = await this.load();
		return oidc === undefined ? [] : [await oidc.check()];
	}

	/** Implements `dashboard.link`. */
	async link(caller: Caller, request: { role?: Role | undefined; origin?: string | undefined }) {
		const { role = caller.role } = request;
		const { secret, expiresAtMs } = (await this.load()).sessions.createLink(caller, role);
		// The secret goes in the fragment, which browsers never send to a server or proxy.
		const url = new URL(`/dashboard/#link=${secret}`, request.origin ?? (await this.#listen())).href;
		return { url, role, expiresAt: new Date(expiresAtMs).toISOString() };
	}

	/** Returns the caller of a live session. */
	authenticate(secret: string): Caller | undefined {
		return this.#loaded?.sessions.find(secret)?.caller;
	}

	async stop(): Promise<void> {
		await this.#loaded?.stop();
	}
}

/** Returns what to configure if no listener can serve the sign-in's origin. */
export function missingListener(
	origin: URL,
	dashboardPort: number,
	http: Options["http"],
): string | undefined {
	if (origin.protocol === "https:")
		return http?.tls ? undefined : "set rpc.http with tls in node.yaml, even behind a reverse proxy";
	// The dashboard's port accepts a tunnel from any port. Without TLS, rpc.http accepts only its own.
	const isOnPort = http?.tls === undefined && origin.port === String(http?.port);
	if (isOnPort && origin.hostname === http?.host) return undefined;
	if (!LOOPBACK_HOST.test(origin.host)) return "use localhost or 127.0.0.1 in dashboard.oidc.origin";
	return dashboardPort !== 0 || isOnPort
		? undefined
		: "set dashboard.port in node.yaml, or make dashboard.oidc.origin match rpc.http";
}

/**
 * Memoizes a successful attempt. Concurrent callers share one attempt, and a failed one is retried on the
 * next call.
 */
function untilSuccess<T>(attempt: () => Promise<T>): () => Promise<T> {
	let shared: Promise<T> | undefined;
	return () => {
		shared ??= attempt().catch((error) => {
			shared = undefined;
			throw error;
		});
		return shared;
	};
}
