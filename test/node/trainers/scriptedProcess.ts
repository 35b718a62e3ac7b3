/** A trainer's process on another machine, whose requests a test sends one by one. */
import { once } from "node:events";
import type { ClientRequest, IncomingMessage } from "node:http";
import { type RequestOptions, request } from "node:https";
import { buffer } from "node:stream/consumers";
import type { TrainerCredentials } from "#node/api/jobs/trainers.ts";
import { packMessage, unpackMessage } from "#node/trainers/trainerMessage.ts";
import type { TrainerMessage } from "#src/techniques/training/local/trainerMessage.ts";

export const INITIAL = [0.5, 0.25, -1];

interface Reply {
	readonly status: number | undefined;
	readonly headers: IncomingMessage["headers"];
	/** The code of a refusal. */
	readonly code?: string;
	readonly question?: TrainerMessage & { readonly id: string };
}

export class ScriptedProcess {
	readonly #credentials: TrainerCredentials;
	readonly #code: string;
	readonly #open: (options: RequestOptions) => ClientRequest;
	readonly #startedAtMs = Date.now();
	#session = "";

	constructor(
		credentials: TrainerCredentials,
		code: string,
		open: (options: RequestOptions) => ClientRequest = request,
	) {
		this.#credentials = credentials;
		this.#code = code;
		this.#open = open;
	}

	/** Attaches with 400 records and three parameters, and does not wait for a request. */
	attach({ seed = 0, ...changes }: { seed?: number; startedAtMs?: number } = {}): Promise<Reply> {
		const process = {
			code: this.#code,
			startedAtMs: this.#startedAtMs,
			returns: this.#session !== "",
			...changes,
		};
		const facts = { protocol: 2, layout: [["w", [3]]], base: "00".repeat(32), process };
		const digests = Uint32Array.from(
			{ length: 8 * 400 },
			(_, word) => Math.imul(word + 1, 2654435761) + seed,
		);
		return this.send("attach", { facts, arrays: { digests, parameters: Float32Array.from(INITIAL) } });
	}

	async send(action: string, message?: TrainerMessage): Promise<Reply> {
		const body = Buffer.concat(message ? packMessage(message) : []);
		const [response] = (await once(this.begin(action, body.length).end(body), "response")) as [
			IncomingMessage,
		];
		const { statusCode: status, headers } = response;
		this.#session = `${headers["althing-session"] ?? this.#session}`;
		const bytes = new Uint8Array(await buffer(response));
		if (bytes.length === 0) return { status, headers };
		if (status !== 200) return { status, headers, code: JSON.parse(Buffer.from(bytes).toString()).code };
		return { status, headers, question: { ...unpackMessage(bytes), id: `${headers["althing-question"]}` } };
	}

	/** Starts a request, and leaves its body to the caller. */
	begin(action: string, sizeBytes: number): ClientRequest {
		const { url, trainer, token, certificates, serverName } = this.#credentials;
		const { hostname, port } = new URL(url);
		return this.#open({
			host: hostname,
			port: Number(port),
			method: "POST",
			path: `/trainers/${trainer}/${action}`,
			ca: certificates,
			servername: serverName,
			agent: false,
			headers: {
				authorization: `Bearer ${token}`,
				"althing-session": this.#session,
				"content-length": sizeBytes,
				prefer: "wait=0",
			},
		});
	}
}
