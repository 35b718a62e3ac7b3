/** Adds encoders to a node's data directory, and chooses those of a command's text and image columns. */

import { existsSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import {
	type EmbeddedColumn,
	type EmbeddedEntry,
	encoderNameSchema,
	HASHED_WORDS_WIDTH,
	NEWEST_RULES,
} from "#src/data/features/embeddedColumns.ts";
import { normalText } from "#src/data/features/text.ts";
import { CONFIG_FILE } from "../../api/paths.ts";
import { loadConfig } from "../../config/loadConfig.ts";
import type { ModelFiles } from "../../encoders/adding.ts";
import {
	columnWith,
	DOWNLOADS_FOLDER,
	encodersFolderOf,
	type InstalledEncoder,
	listEncoders,
	storeEncoder,
} from "../../encoders/installed.ts";
import { prepareDataDirectory } from "../../lifecycle/dataDirectory.ts";
import { asOwnerOf } from "../../lifecycle/directoryOwner.ts";
import { explainDiskFailure } from "../../lifecycle/diskFailure.ts";
import { Connector } from "../../outbound/connector.ts";
import type { Session } from "../common/session.ts";
import type { EmbeddingFlags } from "./embeddingFlags.ts";

/** As the value of `--encoder`, it chooses no model for text. */
const HASHED_WORDS = "hashed-words";
const SUGGESTED_FOR_TEXT = "Xenova/all-MiniLM-L6-v2";

/** @throws AlthingError `usage.invalid` unless the session's node is selected by its data directory */
export function encodersFolder({ isLocal, dataDirectory }: Session): string {
	if (isLocal) return encodersFolderOf(dataDirectory);
	throw new AlthingError(
		"usage.invalid",
		"Encoders are kept in the node's data directory. Run this command on the node's machine, with --data-dir instead of --url or --socket.",
	);
}

/**
 * Copies an encoder from a folder, or downloads it by its name on Hugging Face.
 * @throws AlthingError `usage.invalid`, `encoder.*`, `egress.*`
 */
export async function addEncoder(
	session: Session,
	source: string,
	options: { readonly name?: string | undefined; readonly pixels?: number | undefined } = {},
): Promise<InstalledEncoder> {
	// It refuses a remote node.
	encodersFolder(session);
	const { filesInFolder, makeEncoder } = await import("../../encoders/adding.ts");
	const isFolder = existsSync(source);
	const copiedName = isFolder ? await filesInFolder(source)("name") : undefined;
	const name = options.name ?? copiedName?.toString() ?? (isFolder ? basename(resolve(source)) : source);
	if (!isFolder && !encoderNameSchema.safeParse(source).success)
		throw new AlthingError(
			"usage.invalid",
			`${source} is neither a folder nor a name such as ${SUGGESTED_FOR_TEXT}.`,
		);
	if (!encoderNameSchema.safeParse(name).success)
		throw new AlthingError(
			"usage.invalid",
			`"${name}" is not a valid encoder name. Choose a name with --name.`,
		);

	const make = (read: ModelFiles) => makeEncoder(source, read, options.pixels);
	// Only root may be able to read the folder.
	const copied = isFolder ? await make(filesInFolder(source)) : undefined;
	return inDataDirectory(session, async (dataDirectory) => {
		const { recipe, files } = copied ?? (await download({ ...session, dataDirectory }, source, make));
		return storeEncoder(encodersFolderOf(dataDirectory), name, recipe, files);
	});
}

/** Changes the data directory as its owner. @throws AlthingError `lifecycle.data_directory` */
export function inDataDirectory<Result>(
	{ dataDirectory }: Session,
	change: (dataDirectory: string) => Promise<Result>,
): Promise<Result> {
	return asOwnerOf(dataDirectory, async (own) => change(await prepareDataDirectory(own))).catch(
		(error: unknown) => Promise.reject(explainDiskFailure(error, dataDirectory)),
	);
}

async function download<Made>(
	{ dataDirectory, out }: Session,
	name: string,
	make: (read: ModelFiles) => Promise<Made>,
): Promise<Made> {
	const { withFilesOnHub } = await import("../../encoders/hub.ts");
	const configFile = join(dataDirectory, CONFIG_FILE);
	const outbound = existsSync(configFile) ? (await loadConfig(configFile)).outbound : undefined;
	const connector = await Connector.open(dataDirectory, outbound);

	out.note(`Downloading ${name} ...`);
	const onRetry = (why: string, pauseMs: number) =>
		out.note(`Trying again in ${Math.ceil(pauseMs / 1000)} s, because ${why}.`);
	const folder = join(dataDirectory, DOWNLOADS_FOLDER);
	return withFilesOnHub(name, { connector, environment: process.env, folder, onRetry }, make);
}

/**
 * Finds an added encoder by its name, or by the first digits of its hash. A name means the newest version.
 * @throws AlthingError `usage.invalid` if several match
 */
export function findEncoder(added: readonly InstalledEncoder[], given: string): InstalledEncoder | undefined {
	const named = newestOf(added).filter(({ name }) => name === given);
	const found =
		named.length > 0 ? named : added.filter(({ sha256 }) => given.length >= 8 && sha256.startsWith(given));
	if (found.length <= 1) return found[0];
	throw new AlthingError(
		"usage.invalid",
		`Several encoders are named ${given}. Give the hash of one: ${found.map(({ sha256 }) => sha256.slice(0, 12)).join(", ")}.`,
	);
}

/** Leaves out each encoder that was added again under newer rules. Earlier datasets and models still need it. */
function newestOf(added: readonly InstalledEncoder[]): InstalledEncoder[] {
	return added.filter(
		(one) => !added.some(({ name, recipe }) => name === one.name && recipe.version > one.recipe.version),
	);
}

/**
 * Returns the columns that `--text` and `--image` name. Without `--encoder`, a column takes the
 * node's only encoder of its kind, and text takes hashed words if there is none.
 * @throws AlthingError `usage.invalid`, `encoder.not_found`, and as {@link addEncoder}
 */
export async function embeddedColumns(
	session: Session,
	{ text = [], image = [], encoder: given = [] }: EmbeddingFlags,
): Promise<EmbeddedColumn[]> {
	const columns = { text, image };
	if (text.length + image.length === 0) {
		if (given.length === 0) return [];
		throw new AlthingError("usage.invalid", "--encoder needs --text or --image.");
	}

	const added = session.isLocal ? await listEncoders(encodersFolder(session)) : [];
	const hashed = { kind: "text", width: HASHED_WORDS_WIDTH, version: NEWEST_RULES } as const;
	const chosen: EmbeddedEntry[] = [];
	for (const one of given) {
		const entry =
			one === HASHED_WORDS ? hashed : columnWith(findEncoder(added, one) ?? (await addEncoder(session, one)));
		if (columns[entry.kind].length === 0)
			throw new AlthingError("usage.invalid", `The encoder ${one} needs a column under --${entry.kind}.`);
		chosen.push(entry);
	}

	return (["text", "image"] as const).flatMap((kind) => {
		if (columns[kind].length === 0) return [];
		const ofKind = (entries: readonly EmbeddedEntry[]) => entries.filter((entry) => entry.kind === kind);
		const [entry, second] =
			ofKind(chosen).length > 0 ? ofKind(chosen) : ofKind(newestOf(added).map(columnWith));
		if (second !== undefined)
			throw new AlthingError(
				"usage.invalid",
				`Choose one ${kind} encoder with --encoder. \`althing encoder ls\` lists them.`,
			);
		if (entry === undefined && kind === "image")
			throw new AlthingError(
				"encoder.not_found",
				"Images need a pretrained encoder. Give its folder, or its name on Hugging Face, with --encoder: see docs/how-to/text-and-images.md.",
			);
		if (entry === undefined)
			session.out.note(
				`Text is read as hashed words. For a pretrained encoder, pass --encoder ${SUGGESTED_FOR_TEXT}.`,
			);
		else if (entry.encoder && !chosen.includes(entry))
			session.out.note(`Using the ${kind} encoder ${entry.encoder.name}.`);
		return columns[kind].map((name) => ({ name: normalText(name), ...(entry ?? hashed) }));
	});
}
