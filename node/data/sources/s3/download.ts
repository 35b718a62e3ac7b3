/** Downloads an object to a temporary file, and verifies it before any record is read. */
import { createHash } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { changed } from "#src/data/split/split.ts";
import { allowedRemote, type FileAccess } from "../remoteSettings.ts";
import {
	type CopyWriter,
	createCopy,
	requireAllowedSize,
	requireWritableScratch,
	type TemporaryCopy,
} from "../temporaryCopy.ts";
import { bucketAndKey } from "./endpoint.ts";
import { badAnswer, S3Failure } from "./failure.ts";
import { getFromS3 } from "./request.ts";

interface PinnedObject {
	readonly path: string;
	readonly credentialsFile: string;
	readonly sizeBytes: number;
	/** The ETag, which pins the object until it has a digest. */
	readonly version?: string | undefined;
	/** SHA-256 in hex. Unlike an ETag, it survives a restore or a change of the encryption key. */
	readonly digest?: string | undefined;
}

/** Not found, another ETag, and shorter than the part already received. */
const CHANGED_STATUSES = [404, 412, 416];
/** Few enough for `althing doctor` to learn the cause in time. */
const PROBE_RETRIES = 3;

/** @throws AlthingError `data.changed`, `data.unreadable`, and as {@link getFromS3} */
export async function download(object: PinnedObject, access: FileAccess): Promise<TemporaryCopy> {
	requireAllowedSize(object.path, object.sizeBytes, access);
	return await createCopy(access, (copy) => fill(copy, object, access));
}

/** A broken transfer continues at the byte where it stopped. */
async function fill(copy: CopyWriter, object: PinnedObject, access: FileAccess): Promise<void> {
	const { path, credentialsFile, sizeBytes, version, digest } = object;
	const { bucket, key } = bucketAndKey(path);
	const differs = () => changed(`Data file ${path}`);
	const etag = digest === undefined ? version : undefined;
	let hash = createHash("sha256");
	let receivedBytes = 0;
	const headers = () => ({
		...(etag && { "if-match": `"${etag}"` }),
		...(receivedBytes > 0 && receivedBytes < sizeBytes && { range: `bytes=${receivedBytes}-` }),
	});
	const read = async (answer: IncomingMessage) => {
		// Some servers ignore If-Match or Range.
		if (etag && answer.headers.etag?.replaceAll('"', "") !== etag) throw differs();
		if (answer.statusCode === 200) {
			await copy.clear();
			hash = createHash("sha256");
			receivedBytes = 0;
		} else if (!answer.headers["content-range"]?.startsWith(`bytes ${receivedBytes}-`))
			throw badAnswer(bucket, "another part of an object than was requested");
		for await (const chunk of answer as AsyncIterable<Buffer>) {
			receivedBytes += chunk.length;
			if (receivedBytes > sizeBytes) throw differs();
			if (digest !== undefined) hash.update(chunk);
			copy.append(chunk);
		}
	};
	const request = { bucket, key, credentialsFile, headers, receivedBytes: () => receivedBytes };
	await getFromS3(request, access, read).catch(restated(path));
	if (receivedBytes !== sizeBytes || (digest !== undefined && digest !== hash.digest("hex"))) throw differs();
}

/** Checks that a download could start, by asking for one byte. @throws as {@link download} */
export async function probeObject(
	{ path, credentialsFile }: PinnedObject,
	access: FileAccess,
): Promise<void> {
	const allowed = allowedRemote(access.remote, path);
	const remote = { ...allowed, retries: Math.min(allowed.retries, PROBE_RETRIES) };
	await requireWritableScratch(access);
	const request = { ...bucketAndKey(path), credentialsFile, headers: () => ({ range: "bytes=0-0" }) };
	await getFromS3(request, { ...access, remote }, async () => {}).catch(restated(path));
}

function restated(path: string): (error: unknown) => never {
	return (error) => {
		const hasChanged =
			error instanceof S3Failure &&
			CHANGED_STATUSES.includes(error.status) &&
			error.refusal !== "NoSuchBucket";
		throw hasChanged ? changed(`Data file ${path}`) : error;
	};
}
