/** Checks that the output folder is writable before training starts. */
import { constants, existsSync } from "node:fs";
import { access, readdir, stat } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import type { ModelFormat } from "../../api/jobs/models.ts";
import type { ExportOptions, TrainOptions } from "./options.ts";

const MODEL_FILES: Readonly<Record<ModelFormat, readonly string[]>> = {
	onnx: ["model.onnx"],
	tfjs: ["model.json", "weights.bin"],
	safetensors: ["model.safetensors", "records.json"],
	xgboost: ["model.xgboost.json"],
};
const CARD_FILE = /^model-card\.(?:md|json)$/;
const SIGNATURE_FILE = /^(?:signed\.txt(?:\.sig)?|federation-key\.pem)$/;
const EXPLANATION_FILE = /^(?:effects\.json|(?:quality|validation-\d+|importances|curves(?:-\d+)?)\.svg)$/;

/** Returns the folder if it does not exist, and otherwise `FOLDER-2` and so on, so that an earlier model stays. */
export function findFreeFolder(folder: string): string {
	let free = folder;
	for (let number = 2; existsSync(free); number++) free = `${folder}-${number}`;
	return free;
}

/**
 * Checks the output folder without creating it.
 * @throws AlthingError `model.file_exists`, `train.bad_output`
 */
export async function requireOutputFolder(
	options: ExportOptions & Pick<TrainOptions, "federation">,
): Promise<void> {
	const { output, force, format, federation } = options;
	const directory = resolve(output);
	const refuse = (why: string): never => {
		throw new AlthingError(
			"train.bad_output",
			`The model cannot be written to ${directory}: ${why}. Choose another --output.`,
			{
				path: directory,
			},
		);
	};
	let existing = directory;
	while ((await stat(existing).catch(() => undefined)) === undefined) existing = dirname(existing);
	if (!(await stat(existing)).isDirectory()) refuse(`${existing} is not a directory`);
	await access(existing, constants.W_OK | constants.X_OK).catch(() => refuse(`${existing} is not writable`));
	if (existing !== directory) return;
	for (const entry of await readdir(directory, { withFileTypes: true })) {
		const { name } = entry;
		const isWritten =
			MODEL_FILES[format].includes(name) ||
			CARD_FILE.test(name) ||
			(federation && SIGNATURE_FILE.test(name)) ||
			EXPLANATION_FILE.test(name);
		if (!isWritten) continue;
		const path = join(directory, name);
		if (entry.isDirectory()) refuse(`${path} is a directory`);
		if (!force)
			throw new AlthingError(
				"model.file_exists",
				`${path} exists. Choose another --output, such as ${findFreeFolder(directory)}, or pass --force.`,
				{
					path,
				},
			);
	}
}
