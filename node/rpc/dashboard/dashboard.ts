/**
 * The dashboard's HTTP routes: the files of `web/`, and sessions. This module is loaded on first use.
 *
 * | Route under `/dashboard/` | Bearer token | Purpose |
 * |---|---|---|
 * | `GET` a file | none | serves the file |
 * | `POST session` | link secret | signs in |
 * | `GET session` | session secret | returns the remaining time |
 * | `POST activity` | session secret | resets the idle timer |
 * | `DELETE session` | session secret | signs out |
 *
 * Sessions do not use cookies. A browser sends a host's cookies to all of its ports (RFC 6265, section 8.5),
 * so any program on localhost could collect one. A secret that only the page can attach also prevents request
 * forgery.
 */

import { AlthingError } from "../../../crypto/error.ts";
import type { Role } from "../../api/common.ts";
import { jsonReply, type Reply } from "../../api/http/reply.ts";
import type { HttpRequest } from "../http/request.ts";
import { methods } from "../methods/index.ts";
import { permits } from "../registry.ts";
import { type Assets, loadAssets } from "./assets.ts";
import { Sessions, type SessionsOptions } from "./sessions.ts";

const SWEEP_MS = 60_000;

/** The session as the page sees it. Times are durations, because the browser's clock may differ. */
export interface SessionView {
	readonly secret: string;
	readonly tokenName: string;
	readonly role: Role;
	/** The methods that the session may call. */
	readonly methods: readonly string[];
	readonly idleInMs: number;
	readonly expiresInMs: number;
}

export class Dashboard {
	readonly sessions: Sessions;
	readonly #options: SessionsOptions;
	readonly #assets: Assets;
	readonly #sweeping: NodeJS.Timeout;

	/** @throws AlthingError `dashboard.unavailable` */
	static async load(options: SessionsOptions): Promise<Dashboard> {
		return new Dashboard(options, await loadAssets());
	}

	private constructor(options: SessionsOptions, assets: Assets) {
		this.sessions = new Sessions(options);
		this.#options = options;
		this.#assets = assets;
		// A journal failure stops the node separately.
		this.#sweeping = setInterval(() => this.sessions.sweep().catch(() => undefined), SWEEP_MS).unref();
	}

	/**
	 * Handles a dashboard request.
	 * @param name the path after `/dashboard/`
	 * @param secret the request's bearer token
	 * @returns the response, or the reason that authentication failed
	 * @throws AlthingError `rpc.not_found`
	 */
	async answer(request: HttpRequest, name: string, secret: string): Promise<Reply | "link" | "session"> {
		switch (`${request.method} ${name}`) {
			case "POST session": {
				const opened = await this.sessions.open(secret);
				return opened === undefined ? "link" : this.#view(opened);
			}
			case "GET session":
				return this.#view(secret);
			case "POST activity":
				this.sessions.noteActivity(secret);
				return this.#view(secret);
			case "DELETE session":
				if (this.sessions.find(secret) === undefined) return "session";
				await this.sessions.signOut(secret);
				return { status: 204 };
		}
		const file = this.#assets(name || "index.html", request.header("accept-encoding") ?? "");
		if (file !== undefined && ["GET", "HEAD"].includes(request.method)) return file;
		throw new AlthingError("rpc.not_found", "The dashboard has nothing at this address.");
	}

	stop(): Promise<void> {
		clearInterval(this.#sweeping);
		return this.sessions.sweep("node_stopped");
	}

	#view(secret: string): Reply | "session" {
		const session = this.sessions.find(secret);
		if (session === undefined) return "session";
		const { tokenName, role } = session.caller;
		const nowMs = this.#options.clock.nowMs();
		const permitted = [...methods.values()].filter((method) => permits(method, role) && !method.needsToken);
		const view: SessionView = {
			secret,
			tokenName,
			role,
			methods: permitted.map(({ name }) => name),
			idleInMs: session.idleAtMs - nowMs,
			expiresInMs: session.expiresAtMs - nowMs,
		};
		return jsonReply(view);
	}
}
