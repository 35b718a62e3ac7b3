/** Downloads a model's files from Hugging Face or a mirror. Only the command line imports this; the daemon cannot download. */
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { AlthingError, hasCode } from "../../crypto/error.ts";
import { oneAtATime } from "../api/oneAtATime.ts";
import { explainDiskFailure } from "../lifecycle/diskFailure.ts";
import { acquireInstanceLock } from "../lifecycle/instanceLock.ts";
import type { Connector } from "../outbound/connector.ts";
import type { Environment } from "../outbound/proxy.ts";
import { createFolder } from "../store/durableFiles.ts";
import type { ModelFiles } from "./adding.ts";
import { type Hub, transfer } from "./hubTransfer.ts";
import { PartialFile } from "./partialFile.ts";
import { sha256Hex } from "./recipe.ts";

const DEFAULT_ENDPOINT = "https://huggingface.co";
/** The pause before each further attempt. The count starts again whenever a file grows beyond its largest size so far. */
const PAUSES_MS = [1000, 2000, 4000, 8000, 16_000];
/** A server that asks for a longer pause ends the download. */
const MAX_PAUSE_MS = 600_000;

export interface Download {
	readonly connector: Connector;
	/** May have HF_ENDPOINT and HF_TOKEN. */
	readonly environment: Environment;
	/** Holds the files of unfinished downloads. */
	readonly folder: string;
	readonly onRetry?: (why: string, pauseMs: number) => void;
	readonly pause?: (ms: number) => Promise<unknown>;
}

/**
 * Lets `use` read the files of a repository. All come from the commit of the first answer. They stay on disk if the download
 * fails or the process ends, and the next call continues them.
 * @throws AlthingError `encoder.download_failed`, `egress.*`, `lifecycle.data_directory`, and what `use` throws
 */
export async function withFilesOnHub<Result>(
	name: string,
	download: Download,
	use: (read: ModelFiles) => Promise<Result>,
): Promise<Result> {
	const endpoint = (download.environment.HF_ENDPOINT || DEFAULT_ENDPOINT).replace(/\/+$/, "");
	if (!URL.canParse(endpoint)) throw failed(name, "HF_ENDPOINT is not a URL");
	const repository = `${endpoint}/${name}`;
	const key = sha256Hex(Buffer.from(repository)).slice(0, 24);
	const folder = join(download.folder, key);

	await createFolder(download.folder);
	await using _lock = await acquireInstanceLock(download.folder, `${key}.lock`).catch((error: unknown) => {
		throw hasCode(error, "lifecycle.already_running")
			? failed(name, "another command is downloading it")
			: error;
	});
	const discard = () => rm(folder, { recursive: true, force: true });
	try {
		await createFolder(folder);
		const result = await use(readerOf(name, repository, { ...download, folder }));
		await discard();
		return result;
	} catch (error) {
		if (hasCode(error, "encoder.unusable")) await discard();
		throw error;
	}
}

function readerOf(name: string, repository: string, download: Download): ModelFiles {
	const { connector, environment, folder, onRetry, pause = sleep } = download;
	let revision: string | undefined;
	const hub: Hub = {
		connector,
		origin: new URL(repository).origin,
		token: environment.HF_TOKEN,
		onCommit: (commit) => {
			revision ??= commit;
		},
	};

	async function read(path: string): Promise<Buffer | undefined> {
		const file = await PartialFile.open(folder, path);
		for (let failures = 0, mostBytes = file.sizeBytes; ; failures++) {
			const outcome = await transfer(
				new URL(`${repository}/resolve/${revision ?? "main"}/${path}`),
				file,
				hub,
			);
			if (outcome.kind === "refused") throw failed(name, outcome.why);
			if (outcome.kind !== "transient")
				return outcome.kind === "absent" ? undefined : await readFile(file.path);

			if (file.resumesAt > mostBytes) [failures, mostBytes] = [0, file.resumesAt];
			const { why, afterMs = 0 } = outcome;
			const plannedMs = PAUSES_MS[failures];
			if (plannedMs === undefined || afterMs > MAX_PAUSE_MS) {
				const when = afterMs > MAX_PAUSE_MS ? `in ${Math.ceil(afterMs / 60_000)} minutes` : "later";
				throw failed(name, `${why}. Run the command again ${when} to resume the download`);
			}

			const pauseMs = Math.max(plannedMs, afterMs);
			onRetry?.(why, pauseMs);
			await pause(pauseMs);
		}
	}

	const inTurn = oneAtATime();
	return (path) =>
		inTurn(() => read(path)).catch((error) => Promise.reject(explainDiskFailure(error, folder)));
}

function failed(name: string, why: string): AlthingError {
	return new AlthingError("encoder.download_failed", `Cannot download ${name}: ${why}.`, { name });
}
