/**
 * What the node adds to the admin RPC for a browser: the files of `web/`, and sessions. Loaded at its first use.
 *
 * | below `/dashboard/` | bearer token | |
 * |---|---|---|
 * | `GET` a file | none | |
 * | `POST session` | a link's secret | signs in |
 * | `GET session` | the session's | tells how long it lasts |
 * | `POST activity` | the session's | a person is there |
 * | `DELETE session` | the session's | signs out |
 *
 * There is no cookie. A browser sends a host's cookies to all its ports (RFC 6265, section 8.5), so any program that
 * listens on localhost could collect one. Nor can a request be forged with a secret that only the page itself adds.
 */

import { AlthingError } from "../../../crypto/error.ts";
import { jsonReply, type Reply } from "../../api/http/reply.ts";
import type { Role } from "../../api/services.ts";
import type { HttpRequest } from "../http/request.ts";
import { methods } from "../methods/index.ts";
import { permits } from "../registry.ts";
import { type Assets, loadAssets } from "./assets.ts";
import { Sessions, type SessionsOptions } from "./sessions.ts";

const SWEEP_MS = 60_000;

/** What a page is told of its session. Times are durations: the browser's clock may differ. */
export interface SessionView {
	readonly secret: string;
	readonly tokenName: string;
	readonly role: Role;
	/** Those that it may call. */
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
		// A journal that fails ends the node by itself.
		this.#sweeping = setInterval(() => this.sessions.sweep().catch(() => undefined), SWEEP_MS).unref();
	}

	/**
	 * @param name what follows `/dashboard/` in the request's path
	 * @param secret its bearer token
	 * @returns the answer, or why the request is not authenticated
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
