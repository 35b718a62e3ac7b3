/**
 * GET requests to S3, signed with Signature Version 4 and sent through the node's proxy and certificate authorities.
 * Redirects are never followed.
 */
import { type IncomingMessage, request } from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import aws4 from "aws4";
import { AlthingError } from "#crypto/error.ts";
import { Connector } from "#node/outbound/connector.ts";
import { explain, mayPass, OutboundError } from "#node/outbound/failure.ts";
import { endpointOf } from "#node/outbound/proxy.ts";
import { passEnded } from "#src/data/cancellation.ts";
import { allowedRemote, choosePauseMs, type FileAccess } from "../remoteSettings.ts";
import { bucketUrl } from "./endpoint.ts";
import { refusalOf, S3Failure } from "./failure.ts";
import { type Login, type LoginRequest, logIn } from "./login.ts";

export interface S3Request {
	readonly bucket: string;
	/** Empty for a request about the bucket. */
	readonly key: string;
	readonly query?: Readonly<Record<string, string>>;
	/** Called for each attempt. */
	readonly headers?: () => Readonly<Record<string, string>>;
	/** How much of the object has arrived. Each new maximum starts the count of retries again. */
	readonly receivedBytes?: () => number;
	readonly credentialsFile: string;
}

/** Refusals of keys that were revoked or replaced before they were due for renewal. */
const STALE_KEYS = ["ExpiredToken", "InvalidAccessKeyId", "InvalidToken"];

/** Of this thread, by their authorities. A connector parses hundreds of certificates on first use. */
const connectors = new Map<string, Connector>();

/**
 * Sends a request, and repeats it after a transient failure, including one while the body is read.
 * @param read consumes an answer with status 200 or 206
 * @throws S3Failure; AlthingError `data.remote_not_allowed`, `data.credentials`, `data.pass_ended`, and those of `read`
 */
export async function getFromS3<T>(
	sent: S3Request,
	{ remote, signal }: FileAccess,
	read: (answer: IncomingMessage) => Promise<T>,
): Promise<T> {
	const { bucket, credentialsFile, receivedBytes = () => 0 } = sent;
	const { authorities, retries, timeoutSeconds, allowHostRole } = allowedRemote(remote, `s3://${bucket}`);
	const trust = authorities.join();
	const connector = connectors.getOrInsertComputed(
		trust,
		() => new Connector({ environment: process.env, authorities }),
	);
	const how = { bucket, credentialsFile, signal, connector, allowHostRole, timeoutMs: timeoutSeconds * 1000 };

	let repeats = { mostBytes: 0, failures: 0, hasRenewed: false };
	while (!signal?.aborted) {
		let login: Login | undefined;
		try {
			login = await logIn(how);
			return await attempt(sent, login, how, read);
		} catch (error) {
			if (signal?.aborted) break;
			if (!(error instanceof S3Failure)) throw error;
			if (receivedBytes() > repeats.mostBytes)
				repeats = { mostBytes: receivedBytes(), failures: 0, hasRenewed: false };

			// The operator may correct the profile before the next request.
			if (error.status >= 300 && error.status <= 403) login?.discard?.();
			if (login?.discard && STALE_KEYS.includes(error.refusal) && !repeats.hasRenewed)
				repeats.hasRenewed = true;
			else if (error.isTransient && repeats.failures < retries)
				await pause(choosePauseMs(repeats.failures++), undefined, { signal }).catch(() => {});
			else throw error;
		}
	}
	throw passEnded(`s3://${bucket}`);
}

async function attempt<T>(
	sent: S3Request,
	login: Login,
	{ connector, timeoutMs, signal }: LoginRequest,
	read: (answer: IncomingMessage) => Promise<T>,
): Promise<T> {
	const { url, path, headers } = signed(sent, login);
	const isTls = url.protocol === "https:";
	const silence = new AbortController();
	const ended = AbortSignal.any([silence.signal, ...(signal ? [signal] : [])]);
	const connecting = setTimeout(() => silence.abort(), timeoutMs);
	try {
		const socket = await connector
			.connect({ ...endpointOf(url), usesProxy: isTls, tls: isTls ? {} : undefined }, ended)
			.finally(() => clearTimeout(connecting));
		try {
			socket.setTimeout(timeoutMs, () => silence.abort());
			const answer = await new Promise<IncomingMessage>((resolve, reject) => {
				request({ path, headers, signal: ended, createConnection: () => socket }, resolve)
					.on("error", reject)
					.end();
			});
			if (answer.statusCode !== 200 && answer.statusCode !== 206)
				throw await refusalOf(sent.bucket, login.region, answer);
			return await read(answer);
		} finally {
			socket.destroy();
		}
	} catch (error) {
		if (error instanceof OutboundError)
			throw new S3Failure(sent.bucket, error.message, { isTransient: mayPass(error) });
		if (error instanceof AlthingError) throw error;
		const { reason } = explain(error, silence.signal);
		throw new S3Failure(sent.bucket, `The transfer failed: ${reason}. Try again.`, { isTransient: true });
	}
}

function signed(
	{ bucket, key, query, headers, credentialsFile }: S3Request,
	{ keys, region, endpoint }: Login,
) {
	const url = bucketUrl(bucket, { region, endpoint }, credentialsFile);
	const search = query ? `?${new URLSearchParams(query)}` : "";
	const { path, headers: all } = aws4.sign(
		{
			service: "s3",
			region,
			host: url.host,
			path: url.pathname + key.split("/").map(uriEncoded).join("/") + search,
			headers: { "user-agent": "althing", ...headers?.() },
		},
		keys,
	);
	return { url, path, headers: all };
}

/** Escapes all but the unreserved characters of RFC 3986, as the signature does. */
function uriEncoded(text: string): string {
	return encodeURIComponent(text).replace(
		/[!'()*]/g,
		(mark) => `%${mark.charCodeAt(0).toString(16).toUpperCase()}`,
	);
}
