/** One attempt to download a file from a hub, from where an earlier one ended. */
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { PassThrough } from "node:stream";
import { AlthingError } from "../../crypto/error.ts";
import { askedPauseMs } from "../outbound/askedPause.ts";
import type { Connector } from "../outbound/connector.ts";
import { isTransientStatus, mayPass, OutboundError } from "../outbound/failure.ts";
import { sendHttp } from "../outbound/http.ts";
import { isLoopback } from "../outbound/loopback.ts";
import { endpointOf } from "../outbound/proxy.ts";
import type { PartialFile } from "./partialFile.ts";

const MAX_FILE_BYTES = 2 ** 30;
const MAX_REDIRECTS = 5;
const CONNECT_MS = 30_000;
/** An attempt fails after this long without a byte. */
const SILENCE_MS = 60_000;

export interface Hub {
	readonly connector: Connector;
	readonly origin: string;
	readonly token: string | undefined;
	/** Called with the commit that an answer names. */
	readonly onCommit: (commit: string) => void;
}

export type Outcome =
	| { readonly kind: "complete" | "absent" }
	| { readonly kind: "refused"; readonly why: string }
	/** Another attempt may succeed, though not before `afterMs`. */
	| { readonly kind: "transient"; readonly why: string; readonly afterMs?: number | undefined };

/** What the hub says of a file before it redirects to the host that stores it. */
interface Stated {
	etag?: string | undefined;
	sizeBytes?: number | undefined;
}

/** @throws AlthingError `egress.*` for a lasting failure to connect; the errors of the disk */
export async function transfer(first: URL, file: PartialFile, hub: Hub): Promise<Outcome> {
	const stated: Stated = {};
	for (let url = first, redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
		const next = await ask(url, file, hub, stated);
		if (!(next instanceof URL)) return next;
		url = next;
	}
	return { kind: "refused", why: "it is redirected too often" };
}

/** Returns the outcome, or where the file is. */
async function ask(url: URL, file: PartialFile, hub: Hub, stated: Stated): Promise<Outcome | URL> {
	const isTls = url.protocol === "https:";
	const target = { ...endpointOf(url), usesProxy: isTls, tls: isTls ? {} : undefined };
	if (!isTls && !(url.protocol === "http:" && isLoopback(target.host)))
		return { kind: "refused", why: `${url.host} must be reached over https://` };

	// Large files are redirected to other hosts, which must not see the token.
	const token = url.origin === hub.origin ? hub.token : undefined;
	const headers = {
		...(token && { authorization: `Bearer ${token}` }),
		...(file.resumesAt > 0 && { range: `bytes=${file.resumesAt}-` }),
	};
	try {
		const socket = await hub.connector.connect(target, AbortSignal.timeout(CONNECT_MS));
		try {
			socket.setTimeout(SILENCE_MS, () => socket.destroy());
			const answer = await sendHttp(socket, url, { method: "GET", headers });
			noteStated(answer.headers, stated, hub);
			return await take(answer, url, file, stated);
		} finally {
			socket.destroy();
		}
	} catch (error) {
		if (error instanceof OutboundError && mayPass(error))
			return {
				kind: "transient",
				why: error.message.replace(/^[A-Z](?=[a-z ])/, (first) => first.toLowerCase()).replace(/\.$/, ""),
			};
		if (error instanceof AlthingError || isOfDisk(error)) throw error;
		return { kind: "transient", why: `${url.host} broke off` };
	}
}

function noteStated(headers: IncomingHttpHeaders, stated: Stated, { onCommit }: Hub): void {
	const commit = String(headers["x-repo-commit"]);
	if (/^[0-9a-f]{40}$/.test(commit)) onCommit(commit);
	stated.etag ??= /^"?([0-9a-f]{40,64})"?$/.exec(String(headers["x-linked-etag"]))?.[1];
	stated.sizeBytes ??= countIn(headers["x-linked-size"]);
}

async function take(
	answer: IncomingMessage,
	url: URL,
	file: PartialFile,
	stated: Stated,
): Promise<Outcome | URL> {
	const { statusCode: status = 0, headers } = answer;
	if (status === 404) return { kind: "absent" };
	if (isTransientStatus(status)) {
		const why = `${url.host} is busy or unavailable (status ${status})`;
		return { kind: "transient", why, afterMs: askedPauseMs(headers) };
	}
	if (status !== 200 && status !== 206 && status !== 416) {
		if (headers.location !== undefined && URL.canParse(headers.location, url.href))
			return new URL(headers.location, url);
		const why = `${url.host} answered with status ${status}. Check the name. A private model needs HF_TOKEN`;
		return { kind: "refused", why };
	}

	// An answer that breaks off discards what has not been read, so reading begins before anything is awaited.
	const body = answer.pipe(new PassThrough());
	answer.once("close", () => body.end());

	// A weak tag does not promise the same bytes.
	const version = stated.etag ?? (headers.etag?.startsWith("W/") ? undefined : headers.etag);
	const [, from, total] = /^bytes (?:(\d+)-\d+|\*)\/(\d+)$/.exec(headers["content-range"] ?? "") ?? [];
	const sizeBytes = stated.sizeBytes ?? countIn(status === 200 ? headers["content-length"] : total);
	if (status === 200) await file.restart(version);
	// Status 416 says that nothing follows, as after a run that ended on a later file.
	else if (
		!file.isOf(version) ||
		sizeBytes === undefined ||
		countIn(status === 206 ? from : total) !== file.sizeBytes
	) {
		await file.discard();
		return { kind: "transient", why: `${url.host} did not resume the download of the same file` };
	}

	const tooLarge = { kind: "refused", why: "a file is larger than 1 GiB" } as const;
	if ((sizeBytes ?? 0) > MAX_FILE_BYTES) return tooLarge;
	if (status !== 416) await file.append(upTo(MAX_FILE_BYTES + 1 - file.sizeBytes, body));
	if (file.sizeBytes > MAX_FILE_BYTES) return tooLarge;
	if (status !== 416 && (!answer.complete || file.sizeBytes < (sizeBytes ?? 0)))
		return { kind: "transient", why: `${url.host} broke off` };

	// The tag of a large file is its SHA-256.
	const isIntact =
		file.sizeBytes === (sizeBytes ?? file.sizeBytes) &&
		(stated.etag?.length !== 64 || (await file.sha256()) === stated.etag);
	if (isIntact) return { kind: "complete" };
	await file.discard();
	return { kind: "transient", why: `${url.host} sent a file that does not match its stated size or hash` };
}

async function* upTo(limitBytes: number, chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void> {
	let left = limitBytes;
	for await (const chunk of chunks) {
		yield chunk;
		left -= chunk.length;
		if (left <= 0) return;
	}
}

function countIn(text: unknown): number | undefined {
	return typeof text === "string" && /^\d{1,15}$/.test(text) ? Number(text) : undefined;
}

function isOfDisk(error: unknown): boolean {
	const { code = "", path } = error as NodeJS.ErrnoException;
	return path !== undefined || ["ENOSPC", "EDQUOT", "EFBIG", "EIO", "EROFS"].includes(code);
}
