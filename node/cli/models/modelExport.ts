/** Downloads a model's files, verifies their hashes and writes all of them or none. */
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import type { ModelFormat, ModelWarnings } from "../../api/jobs/models.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { makeOutputFolder, writeTogether } from "../common/outputFiles.ts";

export interface WrittenFile {
	readonly path: string;
	readonly sizeBytes: number;
	readonly sha256: string;
}

/** @throws AlthingError `model.not_found` */
export async function defaultFormatOf(client: RpcClient, job: string): Promise<ModelFormat> {
	const { formats } = await client.call("model.show", { job });
	return formats.includes("onnx") ? "onnx" : formats[0]!;
}

/**
 * @throws AlthingError `model.file_exists` unless `replace` is set, `model.wrong_hash`, and the node's errors
 */
export async function exportModel(
	client: RpcClient,
	request: {
		job: string;
		format: ModelFormat;
		directory: string;
		replace: boolean;
		personal: boolean;
		horizons?: number[];
		ownNames?: boolean;
	},
	onWarnings?: (warnings: ModelWarnings) => void,
): Promise<WrittenFile[]> {
	const { directory, replace, ...params } = request;
	const exported = await client.call("model.export", params);
	onWarnings?.(exported);
	const targets = exported.files.map((file) => ({ ...file, target: join(directory, safeName(file.name)) }));
	const paths = targets.map(({ target }) => target);
	for (const path of paths) refuseExisting(path, replace);

	await makeOutputFolder(directory);
	await writeTogether(paths, async (opened) => {
		for (const [i, { path, sha256, name }] of targets.entries()) {
			const bytes = await client.download(path);
			if (createHash("sha256").update(bytes).digest("hex") !== sha256) {
				throw new AlthingError(
					"model.wrong_hash",
					`${name} was corrupted in transit or replaced by a newer model. Try again.`,
					{ name },
				);
			}
			await opened[i]?.writeFile(bytes);
		}
	});
	return targets.map(({ target, sizeBytes, sha256 }) => ({ path: target, sizeBytes, sha256 }));
}

/** Rejects file names that could escape the output directory. */
function safeName(name: string): string {
	if (/^[A-Za-z0-9_][A-Za-z0-9._-]{0,127}$/.test(name)) return name;
	throw new AlthingError(
		"model.bad_file_name",
		`The node returned the unsafe file name ${JSON.stringify(name)}.`,
		{ name },
	);
}

export function refuseExisting(path: string, replace: boolean): void {
	if (replace || !existsSync(path)) return;
	throw new AlthingError("model.file_exists", `${path} exists. Choose another --output, or pass --force.`, {
		path,
	});
}
