/** Loads the dashboard and opens its port on first use. */

import { AlthingError } from "../../../crypto/error.ts";
import type { Caller } from "../../api/call.ts";
import type { Role } from "../../api/common.ts";
import type { DashboardSettings } from "../../config/dashboard.ts";
import type { DashboardLinks } from "../registry.ts";
import type { Dashboard } from "./dashboard.ts";
import type { SessionsOptions } from "./sessions.ts";

interface Options extends SessionsOptions {
	readonly settings: DashboardSettings;
	/** Starts a loopback listener that accepts only sessions, and resolves with its origin. */
	listen(port: number): Promise<string>;
}

export class DashboardOnDemand implements DashboardLinks {
	/** @throws AlthingError `dashboard.disabled`, `dashboard.unavailable` */
	readonly load: () => Promise<Dashboard>;
	readonly #listen: () => Promise<string>;
	#loaded: Dashboard | undefined;

	constructor(options: Options) {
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
