/** The HTTPS listener for trainers on other machines. It limits what a peer without a token can occupy. */
import { X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import type { Server } from "node:https";
import type { AddressInfo, Socket } from "node:net";
import { join, resolve } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import type { TrainersConfig } from "../../config/trainers.ts";
import type { Logger } from "../../logging/logger.ts";
import { listen } from "../../network/listen.ts";
import { followRenewals, readTls } from "../../network/tlsFiles.ts";
import type { CertificateFiles } from "../../outbound/serverCertificate.ts";
import { createFolder, replaceFile } from "../../store/durableFiles.ts";
import { TRAINERS_FOLDER } from "../approvals.ts";
import type { TrainerRoutes } from "../trainerRoutes.ts";
import { generateCertificate } from "./ownCertificate.ts";

const SUBJECT = "the listener for trainers";
export const LISTENER_LIMITS = {
	connections: 256,
	/** Connections from one address that have not presented a token yet. */
	anonymousPerAddress: 8,
	/** The time for the TLS handshake and the request's headers. */
	anonymousMs: 10_000,
	/** A process uses two at a time. The rest allows for those that preempted processes have left half open. */
	perTrainer: 8,
} as const;
const KEEP_ALIVE_MS = 30_000;

interface ListenerOptions {
	readonly config: TrainersConfig["listen"];
	/** The node's data directory. */
	readonly directory: string;
	readonly log: Pick<Logger, "info" | "warn">;
}

interface Connection {
	/** The TCP socket beneath TLS. */
	readonly socket: Socket;
	readonly address: string | undefined;
	readonly deadline: NodeJS.Timeout;
	/** Set once its request has presented this trainer's token. */
	trainer?: string;
}

export class RemoteListener {
	readonly #options: ListenerOptions;
	/** By their two ends, oldest first. */
	readonly #connections = new Map<string, Connection>();
	readonly #stopping = new AbortController();
	#server: Server | undefined;
	#pinned: string | undefined;

	constructor(options: ListenerOptions) {
		this.#options = options;
	}

	/** Available after {@link start}. */
	get address(): { readonly host: string; readonly port: number } {
		return { host: this.#options.config.host, port: (this.#server!.address() as AddressInfo).port };
	}

	/** The generated certificate in PEM, without its key. Undefined if the operator has configured one. */
	get pinnedCertificate(): string | undefined {
		return this.#pinned;
	}

	/** @throws AlthingError `rpc.tls_files`, `rpc.port_taken`, `rpc.cannot_listen` */
	async start(routes: TrainerRoutes): Promise<void> {
		const { config, log } = this.#options;
		const files = await this.#prepareFiles();
		const served = await readTls(files);
		const { createServer } = await import("node:https");
		let server: Server;
		try {
			// An upload may take long, and the process's heartbeats show whether it is alive.
			const options = { ...served, requestTimeout: 0, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS };
			server = createServer(options, (request, response) => void routes.serve(request, response));
		} catch (cause) {
			const remedy = config.tls
				? "Correct trainers.listen.tls"
				: "Delete the file, and issue new credentials";
			const message = `TLS cannot use the certificate ${files.certificate} with the key ${files.key}. ${remedy}.`;
			throw new AlthingError("rpc.tls_files", message, { ...files }, { cause });
		}
		server.maxConnections = LISTENER_LIMITS.connections;
		server.on("connection", (socket) => this.#accept(socket as Socket));
		await listen(server, { host: config.host, port: config.port }, SUBJECT);
		server.on("error", (err) => log.warn({ err }, `${SUBJECT} could not accept a connection`));
		this.#server = server;

		if (config.tls === undefined) this.#pinned = new X509Certificate(served.cert).toString();
		else followRenewals(server, { subject: SUBJECT, files, served, log, signal: this.#stopping.signal });
		log.info(this.address, "listening for trainers");
	}

	async stop(): Promise<void> {
		this.#stopping.abort();
		const server = this.#server;
		if (server === undefined) return;
		for (const { socket } of this.#connections.values()) socket.destroy();
		await new Promise((closed) => server.close(closed));
	}

	/** Lifts the deadline of a connection that has presented a trainer's token. */
	admit(socket: Socket, trainer: string): void {
		const connection = this.#connections.get(nameEnds(socket));
		if (connection === undefined) return;
		clearTimeout(connection.deadline);
		connection.trainer = trainer;
		for (const oldest of this.#listOwn(trainer).slice(0, -LISTENER_LIMITS.perTrainer))
			oldest.socket.destroy();
	}

	/** Ends a trainer's requests in progress. */
	disconnect(trainer: string): void {
		for (const { socket } of this.#listOwn(trainer)) socket.destroy();
	}

	#listOwn(trainer: string): Connection[] {
		return [...this.#connections.values()].filter((one) => one.trainer === trainer);
	}

	#accept(socket: Socket): void {
		const address = socket.remoteAddress;
		const anonymous = [...this.#connections.values()].filter(
			(one) => one.trainer === undefined && one.address === address,
		);
		if (address === undefined || anonymous.length >= LISTENER_LIMITS.anonymousPerAddress)
			return void socket.destroy();

		const ends = nameEnds(socket);
		const deadline = setTimeout(() => socket.destroy(), LISTENER_LIMITS.anonymousMs);
		this.#connections.set(ends, { socket, address, deadline });
		socket.once("close", () => {
			clearTimeout(deadline);
			if (this.#connections.get(ends)?.socket === socket) this.#connections.delete(ends);
		});
	}

	async #prepareFiles(): Promise<CertificateFiles> {
		const { config, directory } = this.#options;
		if (config.tls !== undefined)
			return {
				certificate: resolve(directory, config.tls.certificate),
				key: resolve(directory, config.tls.key),
			};

		const path = join(directory, TRAINERS_FOLDER, "listener.pem");
		if (!existsSync(path)) {
			await createFolder(join(directory, TRAINERS_FOLDER));
			await replaceFile(path, generateCertificate());
		}
		return { certificate: path, key: path };
	}
}

/** A TLS socket and the TCP socket beneath it have the same ends. */
function nameEnds({ localAddress, remoteAddress, remotePort }: Socket): string {
	return `${localAddress} ${remoteAddress} ${remotePort}`;
}
