/** The encoders that the operator has added: one folder each, named by the hash that schemas pin. */
import { mkdtemp, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import type { EmbeddedColumn, PinnedEncoder } from "../../src/data/features/embeddedColumns.ts";
import { defineDataFile } from "../api/restoreRules.ts";
import { orIfAbsent, removing } from "../files.ts";
import { createFolder, putInPlace, removeDurably, settleTree } from "../store/durableFiles.ts";
import {
	type EncoderFiles,
	MODEL_FILE,
	RECIPE_FILE,
	type Recipe,
	recipeBytes,
	recipeSchema,
	sha256Hex,
} from "./recipe.ts";

const FOLDER = defineDataFile("encoders", "keep");

/** The files of encoders whose download has not finished. */
export const DOWNLOADS_FOLDER = defineDataFile("downloads", "discard");

const NAME_FILE = "name";

export interface InstalledEncoder extends PinnedEncoder {
	readonly recipe: Recipe;
}

export function encodersFolderOf(dataDirectory: string): string {
	return join(dataDirectory, FOLDER);
}

/** Returns the encoders in the order of their names. @throws AlthingError `encoder.damaged` */
export async function listEncoders(folder: string): Promise<InstalledEncoder[]> {
	const entries = await readdir(folder).catch(orIfAbsent([]));
	const found = entries
		.filter((entry) => /^[0-9a-f]{64}$/.test(entry))
		.map(async (sha256) => {
			const name = await readFile(join(folder, sha256, NAME_FILE), "utf8").catch(orIfAbsent(sha256));
			const bytes = await verifiedFile(folder, { name, sha256 }, RECIPE_FILE, sha256);
			return { name, sha256, recipe: recipeSchema.parse(JSON.parse(String(bytes))) };
		});
	return (await Promise.all(found)).sort((a, b) => (a.name < b.name ? -1 : 1));
}

/**
 * Reads an encoder's files, with its recipe, and verifies each against the pinned hash. Nothing is ever downloaded.
 * @throws AlthingError `encoder.not_found`, `encoder.damaged`
 */
export async function readEncoder(
	folder: string,
	pinned: PinnedEncoder,
): Promise<{ readonly recipe: Recipe; readonly files: EncoderFiles }> {
	const { name, sha256 } = pinned;
	const isAdded = (await readdir(folder).catch(orIfAbsent<string[]>([]))).includes(sha256);
	const successor = isAdded ? undefined : await successorOf(folder, sha256);
	if (!isAdded && successor === undefined)
		throw new AlthingError(
			"encoder.not_found",
			`The schema needs the encoder ${name} with the hash ${sha256.slice(0, 12)}, which is not installed on this node. Run \`althing encoder add ${name}\`. If that gives a different hash, add a copy of the folder encoders/${sha256} from the node that wrote the schema.`,
			{ name, sha256 },
		);

	const bytes = successor ? inVersion1(successor) : await verifiedFile(folder, pinned, RECIPE_FILE, sha256);
	const recipe = recipeSchema.parse(JSON.parse(String(bytes)));
	const files = new Map([[RECIPE_FILE, bytes]]);
	for (const [file, digest] of Object.entries(recipe.files))
		files.set(file, await verifiedFile(folder, successor ?? pinned, file, digest));

	const { weightFilesOf } = await import("./externalWeights.ts");
	if (weightFilesOf(files.get(MODEL_FILE) as Buffer).length > 0)
		throw new AlthingError(
			"encoder.damaged",
			`The encoder ${name} was added without its weights, which its hash does not cover. Remove it with \`althing encoder rm\`, add it again, and put its new hash in the schema.`,
			{ name, path: join(folder, sha256, MODEL_FILE) },
		);
	return { recipe, files };
}

/** Adding a model gives the newest rules. Its files also serve the schemas that pin it in version 1. */
async function successorOf(folder: string, sha256: string): Promise<InstalledEncoder | undefined> {
	return (await listEncoders(folder)).find((one) => sha256Hex(inVersion1(one)) === sha256);
}

function inVersion1({ recipe }: InstalledEncoder): Buffer {
	return recipeBytes({ ...recipe, version: 1 });
}

/** Stores an encoder whole or not at all. It replaces one with the same hash. */
export async function storeEncoder(
	folder: string,
	name: string,
	recipe: Recipe,
	files: EncoderFiles,
): Promise<InstalledEncoder> {
	const bytes = recipeBytes(recipe);
	const sha256 = sha256Hex(bytes);
	await createFolder(folder);
	const unfinished = await mkdtemp(join(folder, "unfinished-"));
	await using _removal = removing(unfinished);
	for (const file of Object.keys(recipe.files)) await writeFile(join(unfinished, file), files.get(file)!);
	await writeFile(join(unfinished, RECIPE_FILE), bytes);
	await writeFile(join(unfinished, NAME_FILE), name);

	await settleTree(unfinished);
	await removeEncoder(folder, { sha256 });
	await putInPlace(unfinished, join(folder, sha256));
	return { name, sha256, recipe };
}

export function removeEncoder(folder: string, { sha256 }: Pick<PinnedEncoder, "sha256">): Promise<void> {
	return removeDurably(join(folder, sha256));
}

/** Returns the entry of a schema's column that uses an encoder. */
export function columnWith({ name, sha256, recipe }: InstalledEncoder) {
	const common = {
		encoder: { name, sha256 },
		width: recipe.width,
		...(recipe.version !== 1 && { version: recipe.version }),
	};
	return (
		recipe.kind === "text" ? { kind: "text", ...common } : { kind: "image", ...common, pixels: recipe.pixels }
	) satisfies Partial<EmbeddedColumn>;
}

async function verifiedFile(
	folder: string,
	{ name, sha256 }: PinnedEncoder,
	file: string,
	digest: string,
): Promise<Buffer> {
	const path = join(folder, sha256, file);
	const bytes = await readFile(path).catch(orIfAbsent(undefined));
	if (bytes !== undefined && sha256Hex(bytes) === digest) return bytes;
	throw new AlthingError(
		"encoder.damaged",
		`${path} is missing or has changed. Delete its folder, and add the encoder ${name} again.`,
		{ name, path },
	);
}
