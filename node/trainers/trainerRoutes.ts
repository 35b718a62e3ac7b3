/** The HTTP requests of a trainer's process. They are the same over the local socket and over TLS. */

import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { AlthingError } from "../../crypto/error.ts";
import type { TrainerMessage } from "../../src/techniques/training/local/trainerMessage.ts";
import { problemReply } from "../api/http/problems.ts";
import { sendReply } from "../api/http/reply.ts";
import { oneAtATime } from "../api/oneAtATime.ts";
import type { Question } from "./attachment.ts";
import { visibleText } from "./bundle.ts";
import { TRACEBACK_CHARACTERS } from "./traceback.ts";
import { packMessage, unpackMessage } from "./trainerMessage.ts";

/** The long poll timeout. */
const WAIT_MS = 25_000;

/** The handlers for authenticated trainer requests. */
export interface TrainerRequests {
	/** @throws AlthingError `trainer.not_found`, `trainer.bad_token` */
	authenticate(name: string, token: string, socket: Socket): void;
	/** @returns the session that later requests name */
	attach(name: string, message: TrainerMessage, socket: Socket): Promise<string>;
	next(name: string, session: string, waitMs: number): Promise<Question | undefined>;
	answer(name: string, session: string, question: number, message: TrainerMessage): boolean;
	progress(name: string, session: string, question: number): boolean;
	/** Cancels a request whose job has ended. @returns the job's state, or undefined if the work should continue */
	withdrawIfEnded(name: string, question: number, jobId: string): string | undefined;
	/** Called when the process exits with an error. */
	failed(name: string, session: string, question: number, traceback?: string): void;
	/** Reports that the process disconnected while waiting. */
	left(name: string, session: string): void;
	/** Whether no unfinished job needs the trainer, so that its process may give up a scarce machine. */
	isUnneeded?(name: string): boolean;
}

/** The limits for a process that the node does not trust. Its messages are also read one at a time. */
export interface IsolatedLimits {
	/** Each carries one request. */
	readonly connections: number;
	/** The time for one message, from the start of its turn. */
	readonly uploadMs: number;
	/** Returns the maximum size of an answer. */
	answerBytes(): number;
}

export class TrainerRoutes {
	readonly #requests: TrainerRequests;
	readonly #largestBytes: number;
	readonly #isolated: IsolatedLimits | undefined;
	readonly #closesConnections: boolean;
	readonly #usedSockets = new WeakSet<Socket>();
	readonly #queue = oneAtATime();

	/**
	 * @param largestBytes the maximum size of a request body
	 * @param closesConnections whether a connection may carry only one request
	 */
	constructor(
		requests: TrainerRequests,
		largestBytes: number,
		{ isolated, closesConnections }: { isolated?: IsolatedLimits | undefined; closesConnections: boolean },
	) {
		this.#closesConnections = closesConnections;
		this.#requests = requests;
		this.#largestBytes = largestBytes;
		this.#isolated = isolated;
	}

	/** Never rejects. Reads no body before the token is accepted. */
	async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
		if (this.#closesConnections) {
			// Pipelined requests would pile up without limit, and `maxRequestsPerSocket` ignores those of HTTP/1.0.
			if (this.#usedSockets.has(request.socket)) return void request.socket.destroy();
			this.#usedSockets.add(request.socket);
			response.setHeader("connection", "close");
		}

		try {
			await this.#route(request, response);
		} catch (error) {
			if (response.headersSent || response.destroyed) return void response.destroy();
			await sendReply(response.setHeader("connection", "close"), problemReply(error));
		}
	}

	async #route(request: IncomingMessage, response: ServerResponse): Promise<void> {
		const [, area, name = "", action, question = "", jobId = ""] = (request.url ?? "").split("/");
		if (area !== "trainers" || request.method !== "POST")
			throw new AlthingError(
				"rpc.not_found",
				"This socket serves only POST /trainers/NAME/attach and the requests that follow it.",
			);
		this.#requests.authenticate(
			name,
			request.headers.authorization?.replace(/^Bearer /, "") ?? "",
			request.socket,
		);
		if (action === "attach") {
			const session = await this.#inTurn(async () =>
				this.#requests.attach(
					name,
					unpackMessage(await this.#body(request, this.#largestBytes)),
					request.socket,
				),
			);
			response.setHeader("althing-session", session);
			// RFC 7240. A process that submits the job itself can do so only once this request is answered.
			const waitMs = request.headers.prefer === "wait=0" ? 0 : WAIT_MS;
			return await this.#sendNext(name, session, response, waitMs);
		}
		const session = `${request.headers["althing-session"] ?? ""}`;
		if (action === "progress") {
			// This needs no session, because the node may have restarted during the request.
			const ended = this.#requests.withdrawIfEnded(name, Number(question), jobId);
			if (ended !== undefined) return void response.writeHead(409, { "althing-job-ended": ended }).end();
			const isWanted = this.#requests.progress(name, session, Number(question));
			response.writeHead(isWanted ? 204 : 409).end();
			return;
		}
		if (action === "failed") {
			this.#requests.failed(name, session, Number(question), await this.#readTraceback(request));
			response.writeHead(204).end();
			return;
		}
		if (action === "answer") {
			const isLast = await this.#inTurn(async () =>
				this.#requests.answer(name, session, Number(question), await this.#readAnswer(request)),
			);
			if (isLast) return void response.writeHead(204).end();
		} else if (action !== "next")
			throw new AlthingError(
				"rpc.not_found",
				"Unknown trainer action. Use attach, next, answer, progress or failed.",
			);
		await this.#sendNext(name, session, response);
	}

	async #sendNext(name: string, session: string, response: ServerResponse, waitMs = WAIT_MS): Promise<void> {
		// A process may end while its records are being hashed.
		if (response.destroyed) return this.#requests.left(name, session);
		response.once("close", () => {
			if (!response.writableEnded) this.#requests.left(name, session);
		});
		const question = await this.#requests.next(name, session, waitMs);
		if (question === undefined) {
			if (this.#requests.isUnneeded?.(name)) response.setHeader("althing-unneeded", "true");
			response.writeHead(204).end();
			return;
		}
		const pieces = packMessage(question.message);
		const length = pieces.reduce((sum, piece) => sum + piece.length, 0);
		question.writers++;
		response.once("close", () => question.writers--);
		response.writeHead(200, { "althing-question": question.id, "content-length": length });
		for (const piece of pieces) response.write(piece);
		response.end();
	}

	/**
	 * Reads an answer. A malformed one is passed on as empty, so that the waiting step fails instead of
	 * hanging.
	 */
	async #readAnswer(request: IncomingMessage): Promise<TrainerMessage> {
		const body = await this.#body(request, this.#isolated?.answerBytes() ?? this.#largestBytes);
		try {
			return unpackMessage(body);
		} catch {
			return { facts: {}, arrays: {} };
		}
	}

	/** The failure counts even if its text is missing or too long. */
	async #readTraceback(request: IncomingMessage): Promise<string> {
		const body = await this.#body(request, TRACEBACK_CHARACTERS).catch(() => undefined);
		return visibleText(new TextDecoder().decode(body));
	}

	/** Isolated code could otherwise make the node hold a whole message for each connection. */
	#inTurn<T>(receive: () => Promise<T>): Promise<T> {
		return this.#isolated === undefined ? receive() : this.#queue(receive);
	}

	async #body(request: IncomingMessage, limitBytes: number): Promise<Uint8Array> {
		const size = Number(request.headers["content-length"] ?? Number.NaN);
		if (!(size <= limitBytes)) {
			const room =
				this.#isolated === undefined ? "" : " and give the node 16 times the message's size in memory";
			const advice =
				limitBytes === this.#largestBytes
					? `For larger models, raise policy.maximumParameters${room}`
					: "Answer with at most one value for each parameter";
			throw new AlthingError(
				"rpc.too_large",
				`A trainer's message must declare its length and have at most ${limitBytes} bytes. ${advice}.`,
				{ limitBytes },
			);
		}

		const body = new Uint8Array(size);
		const deadline = this.#isolated && setTimeout(() => request.destroy(), this.#isolated.uploadMs);
		let at = 0;
		try {
			for await (const piece of request) {
				body.set(piece as Buffer, at);
				at += (piece as Buffer).length;
			}
		} finally {
			clearTimeout(deadline);
		}
		if (at !== size) throw new AlthingError("trainer.bad_message", "The message was truncated in transit.");
		return body;
	}
}
