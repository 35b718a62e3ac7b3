/** One HTTP request over a guarded connection. No redirect is followed, and no proxy is used. */
import { type IncomingMessage, request } from "node:http";
import { AlthingError } from "../../../crypto/error.ts";
import type { HttpDestination } from "../../config/destination.ts";
import { type Outbound, withConnection } from "./connection.ts";
import { readSecret } from "./secrets.ts";

const MAX_ANSWER_BYTES = 4 * 2 ** 20;

export interface HttpRequest {
	readonly method: "GET" | "POST" | "PUT" | "PATCH";
	readonly url: string | URL;
	readonly headers?: Readonly<Record<string, string>>;
	readonly body?: string | Uint8Array | undefined;
}

/**
 * Resolves with the response, whatever its status. The caller must first write `egress.sent` to the audit
 * log.
 * @throws AlthingError `egress.bad_answer` above 4 MiB, and the errors of {@link withConnection}
 */
export async function sendHttp(
	destination: HttpDestination,
	{ method, url, headers, body }: HttpRequest,
	outbound: Outbound,
): Promise<{ status: number; body: Buffer }> {
	const { protocol, host, hostname, port, pathname, search } = new URL(url);
	const isTls = protocol === "https:";
	const server = {
		...destination,
		host: hostname.replace(/^\[(.*)\]$/, "$1"),
		port: Number(port || (isTls ? 443 : 80)),
		security: isTls ? "tls" : "none",
	} as const;
	const options = {
		method,
		path: pathname + search,
		headers: { host, "user-agent": "althing", ...(await credentials(destination, outbound)), ...headers },
	};
	return withConnection(server, outbound, async (socket) => {
		const answer = await new Promise<IncomingMessage>((resolve, reject) => {
			request({ ...options, createConnection: () => socket }, resolve)
				.on("error", reject)
				.end(body);
		});
		const chunks: Buffer[] = [];
		let sizeBytes = 0;
		for await (const chunk of answer as AsyncIterable<Buffer>) {
			sizeBytes += chunk.length;
			if (sizeBytes > MAX_ANSWER_BYTES)
				throw new AlthingError("egress.bad_answer", `${host} answered with more than 4 MiB.`);
			chunks.push(chunk);
		}
		return { status: answer.statusCode ?? 0, body: Buffer.concat(chunks) };
	});
}

async function credentials({ tokenFile, login }: HttpDestination, { directory }: Outbound) {
	if (tokenFile !== undefined) return { authorization: `Bearer ${await readSecret(directory, tokenFile)}` };
	if (login === undefined) return {};
	const pair = `${login.user}:${await readSecret(directory, login.passwordFile)}`;
	return { authorization: `Basic ${Buffer.from(pair).toString("base64")}` };
}
