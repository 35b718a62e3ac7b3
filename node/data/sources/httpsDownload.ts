/** Downloads a public file through the node's proxy and certificate authorities. Redirects are never followed. */
import type { IncomingMessage } from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import { AlthingError } from "#crypto/error.ts";
import { passEnded } from "#src/data/cancellation.ts";
import { Connector } from "../../outbound/connector.ts";
import { explain, isTransientStatus, mayPass, OutboundError } from "../../outbound/failure.ts";
import { sendHttp } from "../../outbound/http.ts";
import { endpointOf } from "../../outbound/proxy.ts";
import { allowedRemote, choosePauseMs, type FileAccess } from "./remoteSettings.ts";
import { type CopyWriter, createCopy, requireAllowedSize, type TemporaryCopy } from "./temporaryCopy.ts";

class DownloadFailure extends AlthingError {
	/** Whether the same request may succeed later. */
	readonly isTransient: boolean;

	constructor(url: URL, why: string, isTransient: boolean) {
		super("data.unreadable", `Cannot read ${url}. ${why}`, { url: url.href });
		this.isTransient = isTransient;
	}
}

/**
 * After a transient failure, the download starts again from the first byte.
 * @throws AlthingError `data.remote_not_allowed`, `data.unreadable`, `data.pass_ended`
 */
export function downloadHttps(url: URL, access: FileAccess): Promise<TemporaryCopy> {
	const { authorities, retries } = allowedRemote(access.remote, url.href);
	const { signal } = access;
	const connector = new Connector({ environment: process.env, authorities });
	return createCopy(access, async (copy) => {
		for (let failures = 0; !signal?.aborted; failures++)
			try {
				return await transfer(url, connector, copy, access);
			} catch (error) {
				if (signal?.aborted) break;
				if (!(error instanceof DownloadFailure && error.isTransient && failures < retries)) throw error;
				await pause(choosePauseMs(failures), undefined, { signal }).catch(() => {});
			}
		throw passEnded(url.href);
	});
}

async function transfer(url: URL, connector: Connector, copy: CopyWriter, access: FileAccess): Promise<void> {
	const timeoutMs = allowedRemote(access.remote, url.href).timeoutSeconds * 1000;
	const silence = new AbortController();
	const ended = AbortSignal.any([silence.signal, ...(access.signal ? [access.signal] : [])]);
	const connecting = setTimeout(() => silence.abort(), timeoutMs);
	try {
		const socket = await connector
			.connect({ ...endpointOf(url), usesProxy: true, tls: {} }, ended)
			.finally(() => clearTimeout(connecting));
		const close = () => socket.destroy();
		ended.addEventListener("abort", close);
		try {
			socket.setTimeout(timeoutMs, () => silence.abort());
			await save(url, await sendHttp(socket, url, { method: "GET", headers: {} }), copy, access);
		} finally {
			ended.removeEventListener("abort", close);
			close();
		}
	} catch (error) {
		if (error instanceof OutboundError) throw new DownloadFailure(url, error.message, mayPass(error));
		if (error instanceof AlthingError) throw error;
		const { reason } = explain(error, silence.signal);
		throw new DownloadFailure(url, `The transfer failed: ${reason}. Try again.`, true);
	}
}

async function save(url: URL, answer: IncomingMessage, copy: CopyWriter, access: FileAccess): Promise<void> {
	const status = answer.statusCode ?? 0;
	if (status !== 200) {
		const why = `The server answered HTTP ${status}. ${adviseOnStatus(status)}`;
		throw new DownloadFailure(url, why, isTransientStatus(status));
	}

	requireAllowedSize(url.href, Number(answer.headers["content-length"] ?? 0), access);
	await copy.clear();
	let receivedBytes = 0;
	for await (const chunk of answer as AsyncIterable<Buffer>) {
		receivedBytes += chunk.length;
		requireAllowedSize(url.href, receivedBytes, access);
		copy.append(chunk);
	}
}

function adviseOnStatus(status: number): string {
	if (isTransientStatus(status)) return "Try again later.";
	if (status >= 300 && status < 400)
		return "The node does not follow redirects. Register the URL that the server redirects to. If that URL contains a question mark or is temporary, download the file yourself and register the local copy.";
	return "Check the address. The file must be public, unless it is on S3 and you pass --credentials.";
}
