/**
 * GET requests to S3, signed with Signature Version 4 and sent through the node's proxy and certificate authorities.
 * Credentials come from the dataset's file alone, and redirects are never followed.
 */
import { type IncomingMessage, request } from "node:http";
import aws4 from "aws4";
import pRetry from "p-retry";
import { AlthingError } from "../../../../crypto/error.ts";
import { passEnded } from "../../../../src/data/cancellation.ts";
import { Connector } from "../../../outbound/connector.ts";
import { explain, OutboundError } from "../../../outbound/failure.ts";
import { endpointOf } from "../../../outbound/proxy.ts";
import { bucketCredentialsSchema, readCredentials } from "../credentials.ts";
import { allowedRemote, type FileAccess } from "../remoteSettings.ts";
import { bucketUrl, DEFAULT_REGION } from "./endpoint.ts";
import { refusalOf, S3Failure } from "./failure.ts";

export interface S3Request {
	readonly bucket: string;
	/** Empty for a request about the bucket. */
	readonly key: string;
	readonly query?: Readonly<Record<string, string>>;
	/** Called for each attempt. */
	readonly headers?: () => Readonly<Record<string, string>>;
	readonly credentialsFile: string;
}

const BACKOFF = { minTimeout: 100, maxTimeout: 20_000, randomize: true };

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
	const name = `s3://${sent.bucket}`;
	const { authorities, retries, timeoutSeconds } = allowedRemote(remote, name);
	const trust = authorities.join();
	const connector = connectors.get(trust) ?? new Connector({ environment: process.env, authorities });
	connectors.set(trust, connector);
	try {
		return await pRetry(() => attempt(sent, { connector, timeoutMs: timeoutSeconds * 1000, signal }, read), {
			...BACKOFF,
			retries,
			signal,
			shouldRetry: ({ error }) => error instanceof S3Failure && error.isTransient,
		});
	} catch (error) {
		throw signal?.aborted ? passEnded(name) : error;
	}
}

async function attempt<T>(
	sent: S3Request,
	{
		connector,
		timeoutMs,
		signal,
	}: { connector: Connector; timeoutMs: number; signal: AbortSignal | undefined },
	read: (answer: IncomingMessage) => Promise<T>,
): Promise<T> {
	const { url, path, headers } = await signed(sent);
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
			if (answer.statusCode !== 200 && answer.statusCode !== 206) throw await refusalOf(sent.bucket, answer);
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

/** A bad certificate, an unknown name and a proxy's refusal last. */
function mayPass({ isTimeout, status = 0, systemCode = "" }: OutboundError): boolean {
	return (
		isTimeout || status >= 500 || /^E(?:CONN|PIPE|TIMEDOUT|AI_AGAIN|(?:HOST|NET)UNREACH)/.test(systemCode)
	);
}

/** The file is read for each request, so that temporary credentials can be renewed during a pass. */
async function signed({ bucket, key, query, headers, credentialsFile }: S3Request) {
	const credentials = await readCredentials(credentialsFile, bucketCredentialsSchema);
	const { keyId, secret, sessionToken, region = DEFAULT_REGION } = credentials;
	const url = bucketUrl(bucket, credentials, credentialsFile);
	const search = query ? `?${new URLSearchParams(query)}` : "";
	const { path, headers: all } = aws4.sign(
		{
			service: "s3",
			region,
			host: url.host,
			path: url.pathname + key.split("/").map(uriEncoded).join("/") + search,
			headers: { "user-agent": "althing", ...headers?.() },
		},
		{
			accessKeyId: keyId.trim(),
			secretAccessKey: secret.trim(),
			...(sessionToken && { sessionToken: sessionToken.trim() }),
		},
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
