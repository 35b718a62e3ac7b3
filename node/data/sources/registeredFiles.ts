/**
 * Checks that registered files hold their registered bytes. A file that was copied or touched is read once, and its new
 * version is stored if its digest is the same.
 */
import { z } from "zod";
import { AlthingError, hasCode } from "../../../crypto/error.ts";
import { changed } from "../../../src/data/split/split.ts";
import { deliveriesText } from "../../api/data/deliveriesText.ts";
import type { Collection, Store } from "../../store/index.ts";
import { type DataFile, FileDigests, versionOf } from "./fileDigest.ts";
import {
	type FileLocation,
	type FolderFile,
	type FolderLocation,
	stampOf,
	unchangedVersion,
} from "./location.ts";
import { isOnS3 } from "./s3/endpoint.ts";

const confirmedSchema = z.strictObject({ digest: z.string(), version: z.string() });
type Confirmed = z.infer<typeof confirmedSchema>;

/** One registration of a dataset. */
interface Registration {
	readonly name: string;
	readonly addedAt: string;
}

interface DeliveredFiles {
	readonly id?: string | undefined;
	readonly first: number;
	readonly last: number;
	readonly location: FileLocation | FolderLocation;
}

export class RegisteredFiles {
	readonly #stored: Collection<Confirmed>;
	/** By registration, where the digest or the version differs from the registered location's. */
	readonly #confirmed = new Map<string, Confirmed>();
	readonly #digests: FileDigests;

	/** @param digestOf computes a digest on another thread */
	constructor(store: Pick<Store, "collection">, digestOf: (file: DataFile) => Promise<string | undefined>) {
		this.#stored = store.collection("confirmed-files", confirmedSchema);
		this.#digests = new FileDigests(digestOf);
	}

	async load(): Promise<void> {
		for await (const [key, confirmed] of this.#stored.entries()) this.#confirmed.set(key, confirmed);
	}

	/**
	 * Returns the location with the file's present version.
	 * @throws AlthingError `data.changed`
	 */
	async confirm(dataset: Registration, registered: FileLocation): Promise<FileLocation> {
		const known = { ...registered, ...this.#confirmed.get(keyOf(dataset)) };
		const version = await unchangedVersion(known, this.#digests);
		if (version === undefined) throw await refusal(dataset.name, known);
		// The next use tries again after a failure, and this one does not depend on it.
		if (known.digest === undefined) this.adopt(dataset, registered).catch(() => {});
		else if (version !== known.version) await this.#keep(dataset, { digest: known.digest, version });
		return { ...known, version };
	}

	/**
	 * Confirms each local file of a manifest. The error names none, because a path may hold partition values.
	 * @throws AlthingError `data.changed`
	 */
	async confirmFolder({ name, addedAt }: Registration, folder: FolderLocation): Promise<FolderLocation> {
		const files: FolderFile[] = [];
		for (const [index, file] of folder.files.entries()) {
			const { version } = isOnS3(file.path)
				? file
				: await this.confirm({ name: `${name}/${index}`, addedAt }, file).catch((error: unknown) => {
						throw hasCode(error, "data.changed") ? changed(`Data folder ${folder.path}`) : error;
					});
			files.push({ ...file, version });
		}
		return { ...folder, files };
	}

	/**
	 * Returns a delivery with the present versions of its files.
	 * @throws AlthingError `data.changed`
	 */
	async confirmDelivery<Delivery extends DeliveredFiles>(
		{ name, addedAt }: Registration,
		delivery: Delivery,
	): Promise<Delivery> {
		const { id, location } = delivery;
		const owner = { name: id === undefined ? name : `${name}/${id}`, addedAt };
		try {
			const confirmed =
				location.kind === "folder" ? this.confirmFolder(owner, location) : this.confirm(owner, location);
			return { ...delivery, location: await confirmed };
		} catch (error) {
			if (!hasCode(error, "data.changed")) throw error;
			throw new AlthingError(
				"data.changed",
				`Files of ${deliveriesText(delivery)} of dataset ${name} have changed or are gone. Restore them, or register their successors with \`althing data extend ${name} --replace\`.`,
				{ name },
			);
		}
	}

	/** Takes the digest of a file that was registered without one, if it still has its registered size and time. */
	async adopt(dataset: Registration, registered: FileLocation): Promise<void> {
		if (registered.digest !== undefined || this.#confirmed.has(keyOf(dataset))) return;
		const version = await unchangedVersion(registered, this.#digests);
		if (version === undefined) return;
		const digest = await this.#digests.of(registered);
		if (digest !== undefined && version === (await versionOf(registered)))
			await this.#keep(dataset, { digest, version });
	}

	async #keep(dataset: Registration, confirmed: Confirmed): Promise<void> {
		await this.#stored.put(keyOf(dataset), confirmed);
		this.#confirmed.set(keyOf(dataset), confirmed);
	}
}

function keyOf({ name, addedAt }: Registration): string {
	return `${name}/${addedAt}`;
}

async function refusal(
	name: string,
	{ path, digest, sizeBytes, modifiedMs }: FileLocation,
): Promise<AlthingError> {
	const found = await stampOf(path).catch(() => undefined);
	const mayBeCopy = digest === undefined && found?.sizeBytes === sizeBytes && found.modifiedMs !== modifiedMs;
	return mayBeCopy ? unproven(name, path) : changed(`Data file ${path}`);
}

/**
 * The digests that earlier releases stored ignore the order of the records. They cannot vouch for a file, because
 * aligned jobs refer to records by position.
 */
function unproven(name: string, path: string): AlthingError {
	return new AlthingError(
		"data.changed",
		`Data file ${path} has a new modification time. An earlier release registered it without a digest, so the node cannot check that its content is the same. Copy the original again with \`cp -p\`, or remove dataset ${name} and add it again. It keeps its split key and its budget.`,
		{ source: `Data file ${path}` },
	);
}
