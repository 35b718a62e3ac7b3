/** Computes and erases the embeddings of a node's datasets. Each dataset has a subfolder, with files for each delivery. */
import { readdir } from "node:fs/promises";
import { basename, join } from "node:path";
import { embeddedColumnsOf } from "../../src/data/features/featureColumns.ts";
import { orIfAbsent } from "../files.ts";
import { removeDurably } from "../store/durableFiles.ts";
import { locationOf, type RegisteredDataset } from "./registered.ts";
import { MAX_CELLS } from "./sources/embeddingFile.ts";
import type { StreamedLocation, StreamSettings } from "./sources/location.ts";
import type { DataStreams } from "./streaming/streams.ts";

type Named = Pick<RegisteredDataset, "name" | "path" | "description">;

export class EmbeddingStore {
	readonly #streams: DataStreams;
	readonly #settings: StreamSettings;
	readonly #registered: (name: string) => RegisteredDataset | undefined;
	/** The datasets whose records are being added, once for each call. Their new files are not registered yet. */
	readonly #growing: string[] = [];

	/** @param registered returns a dataset with all its deliveries, unless it was removed */
	constructor(
		streams: DataStreams,
		settings: StreamSettings,
		registered: (name: string) => RegisteredDataset | undefined,
	) {
		this.#streams = streams;
		this.#settings = settings;
		this.#registered = registered;
	}

	/**
	 * Embeds the texts and images at a surveyed location. Call it within {@link adding}.
	 * @returns the location with its embeddings
	 * @throws AlthingError as `embedTable`
	 */
	async embed<Location extends StreamedLocation>(
		{ name, path, description }: Named,
		location: Location,
		records: number,
	): Promise<Location> {
		const columns = embeddedColumnsOf(description.features);
		if (columns.length === 0) return location;

		const byColumn = Map.groupBy(this.#storedFor(name), ({ column }) => column);
		const used = [...byColumn.values()].map((files) => files.reduce((sum, { cells }) => sum + cells, 0));
		const request = { dataset: name, location, description, maxCells: MAX_CELLS - Math.max(0, ...used) };
		const shown = { path: "path" in location ? location.path : path, records };
		return {
			...location,
			embeddings: await this.#streams.embed({ ...request, settings: this.#settings }, shown),
		};
	}

	/** Runs a registration or an extension, and then erases the files that it has abandoned or replaced. */
	async adding<T>(name: string, add: () => Promise<T>): Promise<T> {
		this.#growing.push(name);
		try {
			return await add();
		} finally {
			this.#growing.splice(this.#growing.indexOf(name), 1);
			if (!this.#growing.includes(name)) await this.prune(name);
		}
	}

	/** Erases the files of a dataset that its registration does not name: all of them, once it is removed. */
	async prune(name: string): Promise<void> {
		const { embeddingsFolder } = this.#settings;
		if (embeddingsFolder === undefined) return;
		const folder = join(embeddingsFolder, name);
		const kept = new Set(this.#storedFor(name).map(({ file }) => basename(file)));
		if (kept.size === 0) return removeDurably(folder);
		for (const file of await entriesOf(folder)) if (!kept.has(file)) await removeDurably(join(folder, file));
	}

	/** Erases what a killed process has left behind. */
	async pruneAll(): Promise<void> {
		const { embeddingsFolder } = this.#settings;
		for (const name of embeddingsFolder ? await entriesOf(embeddingsFolder) : []) await this.prune(name);
	}

	#storedFor(name: string) {
		const dataset = this.#registered(name);
		const locations = dataset?.deliveries?.map(({ location }) => location) ?? [
			dataset && locationOf(dataset),
		];
		return locations.flatMap((location) => location?.embeddings ?? []);
	}
}

function entriesOf(folder: string): Promise<string[]> {
	return readdir(folder).catch(orIfAbsent([]));
}
