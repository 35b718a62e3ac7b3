/**
 * Checks that registered files hold their registered bytes. A file that was copied or touched is read once, and its new
 * version is stored if its digest is the same.
 */
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { deliveriesText } from "../../api/data/deliveriesText.ts";
import { defineCollection } from "../../store/collection.ts";
import type { Collection, Store } from "../../store/index.ts";
import {
	checkFile,
	type DataFile,
	FAULTS,
	FileDigests,
	type FileFault,
	type LostFile,
	versionOf,
} from "./fileDigest.ts";
import { shownFile } from "./folders/shownPaths.ts";
import type { FileLocation, FolderFile, FolderLocation } from "./location.ts";
import { isOnS3 } from "./s3/endpoint.ts";

const confirmedSchema = z.strictObject({ digest: z.string(), version: z.string() });
type Confirmed = z.infer<typeof confirmedSchema>;
const CONFIRMED_FILES = defineCollection("confirmed-files", confirmedSchema, "keep");

/** One registration of a dataset. */
interface Registration {
	readonly name: string;
	readonly addedAt: string;
}

interface DeliveredFiles {
	readonly id?: string | undefined;
	readonly first: number;
	readonly last: number;
	readonly location: Files;
}

type Files = FileLocation | FolderLocation;

/** The error `data.changed`. Data scientists read its message and facts, so only `files` has paths. */
export class LostFiles extends AlthingError {
	readonly files: readonly LostFile[];
	readonly remedy: string;

	/** @param otherwise what to do if the files cannot be restored */
	constructor(name: string, files: readonly LostFile[], otherwise: string) {
		const { fault } = files[0]!;
		// The digests of earlier releases ignore the order of the records, on which aligned jobs rely.
		const restore =
			fault === "touched"
				? "Copy the originals again with `cp -p`"
				: "Restore the files and their permissions";
		const remedy = `${restore}, or ${otherwise}.`;
		super(
			"data.changed",
			`A file of dataset ${name} ${FAULTS[fault]}. ${remedy} \`althing doctor\` lists such files.`,
			{ name },
		);
		this.files = files;
		this.remedy = remedy;
	}
}

/** Returns the placeholder for a replacement's path. One file of a folder would replace all of the folder's files. */
export function nameLocationArgument({ kind }: Files): string {
	return kind === "folder" ? "FOLDER" : "FILE";
}

export class RegisteredFiles {
	readonly #stored: Collection<Confirmed>;
	/** By registration, where the digest or the version differs from the registered location's. */
	readonly #confirmed = new Map<string, Confirmed>();
	readonly #digests: FileDigests;

	/** @param digestOf computes a digest on another thread */
	constructor(store: Pick<Store, "collection">, digestOf: (file: DataFile) => Promise<string | undefined>) {
		this.#stored = store.collection(CONFIRMED_FILES);
		this.#digests = new FileDigests(digestOf);
	}

	async load(): Promise<void> {
		for await (const [key, confirmed] of this.#stored.entries()) this.#confirmed.set(key, confirmed);
	}

	/**
	 * Returns a location with the present versions of its local files.
	 * @param isExtensible whether `althing data extend` can replace the dataset's files
	 * @throws LostFiles
	 */
	async confirm(dataset: Registration, location: Files, isExtensible = false): Promise<Files> {
		const lost: LostFile[] = [];
		const confirmed = await this.#confirm(dataset, location, (file) => lost.push(file));
		if (lost.length === 0) return confirmed;

		const { name } = dataset;
		const replacing = isExtensible
			? `. If you have no schema file, run \`althing data extend ${name} ${nameLocationArgument(location)} --replace 1\` instead, and submit unfinished jobs again`
			: "";
		throw new LostFiles(
			name,
			lost,
			`remove dataset ${name} and add it again${replacing}. The dataset keeps its budget`,
		);
	}

	/** Like {@link confirm}, for deliveries. */
	async confirmDeliveries<Delivery extends DeliveredFiles>(
		{ name, addedAt }: Registration,
		deliveries: readonly Delivery[],
	): Promise<Delivery[]> {
		const lost: LostFile[] = [];
		const confirmed: Delivery[] = [];
		for (const one of deliveries) {
			const owner = { name: one.id === undefined ? name : `${name}/${one.id}`, addedAt };
			const onLost = ({ shown, fault }: LostFile) =>
				lost.push({ shown: `${shown} of ${deliveriesText(one)}`, fault });
			confirmed.push({ ...one, location: await this.#confirm(owner, one.location, onLost) });
		}
		if (lost.length === 0) return confirmed;
		throw new LostFiles(
			name,
			lost,
			`register replacement files with \`althing data extend ${name} --replace NUMBER\``,
		);
	}

	async #confirm(owner: Registration, location: Files, onLost: (file: LostFile) => void): Promise<Files> {
		if (location.kind !== "folder")
			return this.#confirmFile(owner, location, (fault) => onLost({ shown: location.path, fault }));

		const files: FolderFile[] = [];
		for (const [index, file] of location.files.entries()) {
			const onFault = (fault: FileFault) =>
				onLost({ shown: shownFile(location.path, file.path, index), fault });
			const own = { name: `${owner.name}/${index}`, addedAt: owner.addedAt };
			const { version } = isOnS3(file.path) ? file : await this.#confirmFile(own, file, onFault);
			files.push({ ...file, version });
		}
		return { ...location, files };
	}

	async #confirmFile(
		owner: Registration,
		registered: FileLocation,
		onFault: (fault: FileFault) => void,
	): Promise<FileLocation> {
		const known = { ...registered, ...this.#confirmed.get(keyOf(owner)) };
		const found = await checkFile(known, this.#digests);
		if (found.fault !== undefined) onFault(found.fault);
		// The next use tries again after a failure, and this one does not depend on it.
		else if (known.digest === undefined) this.adopt(owner, registered).catch(() => {});
		else if (found.version !== known.version)
			await this.#keep(owner, { digest: known.digest, version: found.version });
		return found.fault === undefined ? { ...known, version: found.version } : known;
	}

	/** Takes the digest of a file that was registered without one, if it still has its registered size and time. */
	async adopt(dataset: Registration, registered: FileLocation): Promise<void> {
		if (registered.digest !== undefined || this.#confirmed.has(keyOf(dataset))) return;
		const found = await checkFile(registered, this.#digests);
		if (found.fault !== undefined) return;
		const { version } = found;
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

const NAMED_FILES = 10;

/** Says what is wrong with the first files. It is for the operator. */
export function lostFilesText(files: readonly LostFile[]): string {
	const named = files.slice(0, NAMED_FILES).map(({ shown, fault }) => `${shown} ${FAULTS[fault]}`);
	return [...named, ...(files.length > NAMED_FILES ? [`and ${files.length - NAMED_FILES} more`] : [])].join(
		"; ",
	);
}
