/** Sends requests to MLflow. Each is durably recorded in the audit log first. */
import { subtle } from "node:crypto";
import { z } from "zod";
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError, unlessThrown } from "#crypto/error.ts";
import type { MlflowConfig } from "../../config/mlflow.ts";
import type { HttpAnswer } from "../../outbound/http.ts";
import type { IntegrationParts } from "../integration.ts";
import { EgressLog } from "../outbound/egressLog.ts";
import { type HttpRequest, sendHttp } from "../outbound/http.ts";
import { retryFacts } from "../outbound/retryAfter.ts";

export interface MlflowRequest {
	readonly method: HttpRequest["method"];
	/** The path under /api/2.0/, including the query string. */
	readonly path: string;
	/** A file, or JSON. */
	readonly body?: Uint8Array | object;
	/** This field and the next two are for the audit log. */
	readonly content: "lookup" | "experiment" | "run" | "parameters" | "metrics" | "file" | "model";
	readonly reference?: string;
	readonly job?: string | undefined;
}

type TransportParts = Pick<IntegrationParts, "directory" | "connector" | "signal" | "store">;

const TIMEOUT_MS = 30_000;
/** A file upload gets extra time, assuming at least 1 Mbit/s. */
const SLOWEST_BYTES_PER_MS = 125;
/** Only the code is reported, because the message may quote the request and its credentials. */
const refusal = z.object({ error_code: z.string().regex(/^[A-Z_]{1,64}$/) });

export class Transport {
	readonly #config: MlflowConfig;
	readonly #parts: TransportParts;
	readonly #egress: EgressLog;
	/** The server's URL, without a trailing slash. */
	readonly url: string;

	constructor(config: MlflowConfig, parts: TransportParts) {
		this.#config = config;
		this.#parts = parts;
		this.#egress = new EgressLog(parts.store.audit);
		this.url = config.url.replace(/\/+$/, "");
	}

	/**
	 * @throws AlthingError `mlflow.not_permitted`, `mlflow.unavailable`, `mlflow.not_found`, `mlflow.exists`,
	 *   `mlflow.refused`, `mlflow.bad_answer`, and as {@link sendHttp}
	 */
	async send<Answer>(request: MlflowRequest, schema: z.ZodType<Answer>): Promise<Answer> {
		const { directory, connector, signal } = this.#parts;
		const { method, path, body: given } = request;
		const isFile = given instanceof Uint8Array;
		const body = isFile ? given : given && Buffer.from(JSON.stringify(given));
		signal.throwIfAborted();
		await this.#enter(request, body ?? Buffer.from(path));
		const headers = body && { "content-type": isFile ? "application/octet-stream" : "application/json" };
		const timeoutMs = TIMEOUT_MS + Math.floor((body?.length ?? 0) / SLOWEST_BYTES_PER_MS);
		const answer = await sendHttp(
			this.#config,
			{ method, url: `${this.url}/api/2.0/${path}`, body, headers: { ...headers } },
			{ directory, connector, signal, timeoutMs },
		);
		const json: unknown = unlessThrown(() => JSON.parse(answer.body.toString()));
		const parsed = schema.safeParse(json);
		if (answer.status === 200 && parsed.success) return parsed.data;
		const asked = isFile ? "an upload" : path.replace(/^mlflow\/|\?.*/g, "");
		throw failure(asked, answer, refusal.safeParse(json).data?.error_code);
	}

	async #enter({ path, content, reference, job }: MlflowRequest, bytes: Uint8Array): Promise<void> {
		// Hash off the event loop, because a model may be large.
		const sha256 = toHex(new Uint8Array(await subtle.digest("SHA-256", bytes as Uint8Array<ArrayBuffer>)));
		const destination = new URL(this.url).origin;
		const facts = { integration: "mlflow", destination, content, reference, sizeBytes: bytes.length, sha256 };
		await this.#egress.enter({ type: "egress.sent", job, facts }, path);
	}
}

function failure(asked: string, answer: HttpAnswer, code: string | undefined): AlthingError {
	const { status } = answer;
	const facts = { status, ...retryFacts(answer) };
	const told = `The server answered ${asked} with HTTP ${status}${code === undefined ? "" : ` (${code})`}.`;
	const error = (name: string, advice: string) => new AlthingError(name, `${told} ${advice}`, facts);
	if (status === 401)
		return error("mlflow.not_permitted", "Check mlflow.tokenFile or mlflow.login in node.yaml.");
	if (status === 403)
		return error(
			"mlflow.not_permitted",
			"Check this user's permissions in MLflow, and the server's --allowed-hosts.",
		);
	if (status === 413) return error("mlflow.refused", "Raise the size limit of the proxy in front of MLflow.");
	if (status === 429 || status >= 500) return error("mlflow.unavailable", "MLflow is down or overloaded.");
	if (code === "RESOURCE_DOES_NOT_EXIST")
		return error("mlflow.not_found", "It may have been deleted in MLflow.");
	if (code === "RESOURCE_ALREADY_EXISTS")
		return error("mlflow.exists", "Another client has just created it.");
	if (code !== undefined) return error("mlflow.refused", "See MLflow's log.");
	return error(
		"mlflow.bad_answer",
		"The response is not from MLflow. Check mlflow.url in node.yaml. Redirects are not followed.",
	);
}
