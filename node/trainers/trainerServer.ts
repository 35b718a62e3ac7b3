/**
 * The HTTP server that trainers attach to. It has its own socket, because trainer messages are large and
 * requests run for a long time.
 */

import { once } from "node:events";
import { chmod, rm } from "node:fs/promises";
import { createServer, type Server } from "node:http";
import { checkSocketPath } from "../api/paths.ts";
import { defineDataFile } from "../api/restoreRules.ts";
import { type IsolatedLimits, type TrainerRequests, TrainerRoutes } from "./trainerRoutes.ts";

/** The socket's name in the data directory. */
export const TRAINER_SOCKET = defineDataFile("trainer.sock", "discard");

export class TrainerServer {
	readonly #path: string;
	readonly #routes: TrainerRoutes;
	readonly #isolated: IsolatedLimits | undefined;
	#server: Promise<Server> | undefined;

	/** @param largestBytes the maximum size of a request body */
	constructor(path: string, requests: TrainerRequests, largestBytes: number, isolated?: IsolatedLimits) {
		this.#path = path;
		this.#routes = new TrainerRoutes(requests, largestBytes, {
			isolated,
			closesConnections: isolated !== undefined,
		});
		this.#isolated = isolated;
	}

	/**
	 * Starts listening unless the server is already running.
	 * @throws AlthingError `rpc.socket_path_too_long`
	 */
	async start(): Promise<void> {
		this.#server ??= this.#listen();
		try {
			await this.#server;
		} catch (error) {
			this.#server = undefined;
			throw error;
		}
	}

	async #listen(): Promise<Server> {
		checkSocketPath(this.#path, { isForTrainers: true });
		// Remove a socket left by a killed node. Only one node runs per data directory.
		await rm(this.#path, { force: true });
		// Only the uploads of isolated code have a time limit, which excludes the wait for their turn.
		const server = createServer({ requestTimeout: 0 }, (request, response) =>
			this.#routes.serve(request, response),
		);
		server.maxConnections = this.#isolated?.connections ?? Number.POSITIVE_INFINITY;
		await once(server.listen(this.#path), "listening");
		await chmod(this.#path, 0o600);
		return server;
	}

	async stop(): Promise<void> {
		const server = await this.#server;
		if (server === undefined) return;
		server.closeAllConnections();
		await new Promise((closed) => server.close(closed));
	}
}
