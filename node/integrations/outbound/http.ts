/** One HTTP request over a guarded connection. No redirect is followed. */

import type { HttpDestination } from "../../config/destination.ts";
import { exchangeHttp, type HttpAnswer } from "../../outbound/http.ts";
import { endpointOf } from "../../outbound/proxy.ts";
import { readSecret } from "../../outbound/secrets.ts";
import { type Outbound, withConnection } from "./connection.ts";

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
): Promise<HttpAnswer> {
	const parsed = new URL(url);
	const security = parsed.protocol === "https:" ? "https" : "none";
	const sent = { method, headers: { ...(await credentials(destination, outbound)), ...headers }, body };
	return withConnection({ ...destination, ...endpointOf(parsed), security }, outbound, (socket) =>
		exchangeHttp(socket, parsed, sent),
	);
}

async function credentials({ tokenFile, login }: HttpDestination, { directory }: Outbound) {
	if (tokenFile !== undefined) return { authorization: `Bearer ${await readSecret(directory, tokenFile)}` };
	if (login === undefined) return {};
	const pair = `${login.user}:${await readSecret(directory, login.passwordFile)}`;
	return { authorization: `Basic ${Buffer.from(pair).toString("base64")}` };
}
