/**
 * `althing model encrypt` and `decrypt`. Files are encrypted and decrypted in this process; the node only
 * supplies keys.
 */
import { createReadStream } from "node:fs";
import { type FileHandle, open, stat } from "node:fs/promises";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fromHex, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { OpeningView } from "../../api/federation/decryption.ts";
import type { ModelFormat, ModelWarnings } from "../../api/jobs/models.ts";
import { hashFile } from "../../files.ts";
import type { RpcClient } from "../../rpc/client.ts";
import {
	fileName,
	HEADING_BYTES,
	openFiles,
	readHeading,
	type SealedHeading,
	sealFiles,
} from "../../threshold/encryptedFile.ts";
import { makeOutputFolder, writeTogether, writeWhole } from "../common/outputFiles.ts";
import { defaultFormatOf, refuseExisting, type WrittenFile } from "./modelExport.ts";

/** One of the files to encrypt. */
interface Content {
	readonly name: string;
	readonly sizeBytes: number;
	read(): AsyncIterable<Uint8Array>;
}

interface JobModel {
	readonly job: string;
	readonly format: ModelFormat | undefined;
}

const POLL_MS = 1_000;

/**
 * Encrypts a file, or the files of a job's model, to the federation's threshold key.
 * @throws AlthingError `keys.none`, `model.file_exists`, `model.not_found`, `usage.bad_file`
 */
export async function sealToFederation(
	client: RpcClient,
	request: {
		what: { readonly file: string } | JobModel;
		output: string | undefined;
		note: string | undefined;
		replace: boolean;
		onWarnings: (warnings: ModelWarnings) => void;
	},
): Promise<{ path: string; sizeBytes: number; threshold: number; holders: number }> {
	const { what, note, replace, onWarnings } = request;
	const { key } = await client.call("keys.show", {});
	if (key === null)
		throw new AlthingError(
			"keys.none",
			"The federation has no key yet. Run `althing keys show` for details.",
		);
	const { id } = await client.call("federation.show", {});

	const isFile = "file" in what;
	const content = isFile ? [await fileContent(what.file)] : await modelContent(client, what, onWarnings);
	const path = request.output ?? `${isFile ? basename(what.file) : `model-${what.job.slice(0, 12)}`}.sealed`;
	const description = {
		format: "althing/sealed-files/1" as const,
		federationId: id,
		key: key.publicKeys.sealing,
		files: content.map(({ name, sizeBytes }) => ({ name, sizeBytes })),
		sealedAt: new Date().toISOString(),
		...(note === undefined ? {} : { note }),
	};
	refuseExisting(path, replace);
	await writeWhole(path, sealFiles(description, fromHex(key.publicKeys.sealing), all(content)));
	const { size: sizeBytes } = await stat(path);
	return { path, sizeBytes, threshold: key.threshold, holders: key.holders.length };
}

/**
 * Requests threshold decryption of a file and writes its contents. The request outlives the command, so
 * running it again resumes.
 * @param request.onProgress called when the request's state changes
 * @throws AlthingError `opening.refused`, `opening.timeout`, `model.file_exists`, `seal.*`
 */
export async function openSealed(
	client: RpcClient,
	request: {
		path: string;
		directory: string;
		replace: boolean;
		timeoutSeconds: number | undefined;
		onProgress: (view: OpeningView) => void;
	},
): Promise<WrittenFile[]> {
	const { path, directory, replace } = request;
	const heading = readHeading(await beginningOf(path));
	const targets = heading.description.files.map(({ name }) => join(directory, name));
	for (const target of targets) refuseExisting(target, replace);
	const key = await keyOf(client, heading, request);
	await makeOutputFolder(directory);
	const decrypt = async (files: readonly FileHandle[]) => {
		const chunks = createReadStream(path, { start: heading.lengthBytes });
		for await (const { file, bytes } of openFiles(heading.description, key, chunks))
			await files[file]?.writeFile(bytes);
	};
	try {
		await writeTogether(targets, decrypt, 0o600);
	} finally {
		key.fill(0);
	}
	return await Promise.all(
		targets.map(async (target, i) => ({
			path: target,
			sizeBytes: heading.description.files[i]?.sizeBytes ?? 0,
			sha256: await hashFile(target),
		})),
	);
}

async function keyOf(
	client: RpcClient,
	{ described, capsule }: SealedHeading,
	{ timeoutSeconds, onProgress }: Parameters<typeof openSealed>[1],
): Promise<Uint8Array> {
	const parameters = {
		description: toHex(described),
		capsule: { element: toHex(capsule.element), second: toHex(capsule.second), proof: toHex(capsule.proof) },
	};
	const endMs = timeoutSeconds === undefined ? Number.POSITIVE_INFINITY : Date.now() + 1000 * timeoutSeconds;
	let told = "";
	for (;;) {
		const { key, ...view } = await client.call("opening.request", { ...parameters, again: told === "" });
		const text = JSON.stringify(view);
		if (text !== told) onProgress(view);
		told = text;
		if (key !== undefined) return fromHex(key);
		if (view.state === "refused")
			throw new AlthingError(
				"opening.refused",
				view.reason ?? "Too many organizations rejected the request.",
			);
		if (Date.now() >= endMs) {
			const message = `${view.agreed.length} of ${view.needed} organizations have agreed so far. The request stays open. Run the command again to keep waiting.`;
			throw new AlthingError("opening.timeout", message, { request: view.id });
		}
		await sleep(Math.min(POLL_MS, endMs - Date.now()));
	}
}

async function fileContent(path: string): Promise<Content> {
	const found = await stat(path);
	const name = basename(path);
	if (!found.isFile() || !fileName.safeParse(name).success) {
		const message = `Cannot encrypt ${path}. It must be a regular file whose name is valid on all operating systems.`;
		throw new AlthingError("usage.bad_file", message, { path });
	}
	return { name, sizeBytes: found.size, read: () => createReadStream(path) };
}

async function modelContent(
	client: RpcClient,
	{ job, format: given }: JobModel,
	onWarnings: (warnings: ModelWarnings) => void,
): Promise<Content[]> {
	const format = given ?? (await defaultFormatOf(client, job));
	const exported = await client.call("model.export", { job, format });
	onWarnings(exported);
	return exported.files.map(({ name, sizeBytes, path }) => ({
		name,
		sizeBytes,
		async *read() {
			yield await client.download(path);
		},
	}));
}

async function* all(content: readonly Content[]): AsyncGenerator<Uint8Array, void, void> {
	for (const one of content) yield* one.read();
}

async function beginningOf(path: string): Promise<Uint8Array> {
	await using file = await open(path, "r");
	const buffer = new Uint8Array(HEADING_BYTES);
	const { bytesRead } = await file.read(buffer, 0, HEADING_BYTES, 0);
	return buffer.subarray(0, bytesRead);
}
