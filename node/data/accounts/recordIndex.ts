/** Finds the datasets, current or removed, whose records, persons or images a new one overlaps. */

import { hash } from "node:crypto";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { encodeComparably } from "#src/data/schemaDifferences.ts";
import { oneAtATime } from "../../api/oneAtATime.ts";
import type { Store } from "../../store/index.ts";
import { listIdColumns } from "../describing/repeatedIds.ts";
import { statedAs } from "../files/textFormat.ts";
import { pairedBy } from "../overlap/columnPairs.ts";
import type { Relation } from "../overlap/evidence.ts";
import { listWholePairings, mayEvadeSample } from "../overlap/extract.ts";
import { equalImagesIn, sharesImages } from "../overlap/imageSketch.ts";
import { MIN_OVERLAP } from "../overlap/overlap.ts";
import { type CommonPersons, comparePersons } from "../overlap/personSketch.ts";
import { sketchedFiles } from "../overlap/sharedFiles.ts";
import type { Sketch } from "../overlap/sketch.ts";
import { unionOf } from "../overlap/union.ts";
import {
	accountOf,
	hasImages,
	locationOf,
	mappingOf,
	personColumnOf,
	type RegisteredDataset,
	trainerOf,
} from "../registered.ts";
import { hasSameRecords } from "../splitChoice.ts";
import { equalRowsIn, hasIds } from "../splitWarnings.ts";
import type { DataStreams } from "../streaming/streams.ts";
import type { StreamedSet, Surveyed } from "../streaming/streamTasks.ts";
import type { Match } from "./budgetChoice.ts";
import { compareRows, hasLikeColumns, type Sketched } from "./comparison.ts";
import { findCommonPersons, sharedIdColumn } from "./sharedIds.ts";
import { type SketchedRecords, SketchStore } from "./sketchStore.ts";

export interface RecordIndexOptions {
	readonly store: Store;
	readonly streams: DataStreams;
	/** The latest registration under each name, removed or not. */
	readonly registered: () => readonly RegisteredDataset[];
	/** The datasets that have not been removed, with all their deliveries. */
	readonly current: () => readonly RegisteredDataset[];
	/** The latest registrations that have grown, with all their deliveries. */
	readonly grown: () => readonly RegisteredDataset[];
	/** Returns each delivery of a grown dataset as a dataset. */
	readonly partsOf: (grown: RegisteredDataset) => readonly RegisteredDataset[];
	readonly sourceOf: (dataset: RegisteredDataset) => StreamedSet;
}

export interface Found {
	/** One for each account. */
	readonly matches: readonly Match[];
	/** Datasets with which the new one could not be compared, or from which it may have grown. */
	readonly uncompared: readonly Match[];
}

/** A version or delivery of any dataset, and what new records have in common with it. */
export interface Related extends SketchedRecords {
	/** `same` is certain: all records are equal, or many have the same image file. `unread`: an extract cannot be ruled out. */
	readonly rows: Relation | "same" | "unread";
	/** Whether an id is known to be in both. */
	readonly hasCommonPerson: boolean;
	/** Whether none was found, but not all ids could be compared. A union leaves that to its deliveries. */
	readonly hasUncomparedPersons: boolean;
	/** The estimated number of equal rows, or 0 if chance explains them. In the same dataset, equal images count too. */
	readonly equalRows: number;
	/** For the same dataset: a column whose ids occur in both. */
	readonly sharedId: string | undefined;
}

export class RecordIndex {
	readonly #options: RecordIndexOptions;
	readonly #sketches: SketchStore;
	/**
	 * Registrations that are not read again, because their source has changed or their records were withdrawn.
	 */
	readonly #closed = new Set<string>();
	readonly #inTurn = oneAtATime();
	readonly #write = oneAtATime();

	constructor(options: RecordIndexOptions) {
		this.#options = options;
		this.#sketches = new SketchStore(options.store);
	}

	/**
	 * Serializes tasks, so that two datasets added concurrently are compared with each other. A task may replace records,
	 * or sketch some that it does not register, so none leaves their cells behind.
	 */
	inTurn<Result>(task: () => Promise<Result>): Promise<Result> {
		return this.#inTurn(() => task().finally(() => this.dropUnregisteredCells()));
	}

	/**
	 * Keeps only digests of the records that are not registered.
	 * @param name limits this to one dataset. Outside a turn, another may have been sketched and be about to be registered
	 */
	dropUnregisteredCells(name?: string): Promise<void> {
		const { current, partsOf } = this.#options;
		const listRecords = (one: RegisteredDataset) =>
			one.deliveries === undefined ? recordsOf(one) : [...partsOf(one).map(recordsOf), unionRecordsOf(one)];
		return this.#write(() => this.#sketches.keepCellsOf(current().flatMap(listRecords), name));
	}

	key(): Promise<Uint8Array> {
		return this.#sketches.key();
	}

	/**
	 * Sketches the datasets that an earlier release registered, and those whose sketch detail was lost in a
	 * restore. An unreadable source is retried on the next call.
	 * @returns the datasets that still have no sketch
	 */
	async complete(): Promise<RegisteredDataset[]> {
		const unsketched: RegisteredDataset[] = [];
		for (const dataset of this.#options.registered()) {
			const state = await this.#sketches.state(recordsOf(dataset), needsIds(dataset));
			const isSketched = state === "final" || (await this.#sketchAgain(dataset));
			if (state !== "missing") continue;

			const grown = this.#options.grown().find(({ name }) => name === dataset.name);
			if (!isSketched) unsketched.push(dataset);
			// Its union was made without it.
			else if (grown !== undefined) await this.addUnion(grown);
		}
		for (const grown of this.#options.grown()) await this.#completeDeliveries(grown);
		return unsketched;
	}

	async #completeDeliveries(grown: RegisteredDataset): Promise<void> {
		const isFinal = async (records: SketchedRecords, hasIds = false) =>
			(await this.#sketches.state(records, hasIds)) === "final";
		let isComplete = true;
		for (const part of this.#options.partsOf(grown))
			if (!(await isFinal(recordsOf(part), needsIds(part))) && !(await this.#sketchAgain(part)))
				isComplete &&= await isFinal(recordsOf(part));
		if (isComplete && !(await isFinal(unionRecordsOf(grown)))) await this.addUnion(grown);
	}

	/** @throws AlthingError `data.*` if the new dataset has to be read again and cannot be */
	async find(added: RegisteredDataset, sketch: Sketch): Promise<Found> {
		const { registered } = this.#options;
		const unsketched = await this.complete();
		const isHeld = trainerOf(added) !== undefined;
		// Preprocessing changes all of a trainer's digests, so only its name shows that the records are the same.
		const opaque = isHeld ? registered().filter(trainerOf) : unsketched.filter((other) => !trainerOf(other));
		const matches = new Map<string, Match>();
		// An earlier version under the same name must not hide another dataset of its account from the log.
		const isSettled = (account: string) => (matches.get(account)?.dataset ?? added.name) !== added.name;
		const note = (dataset: string, account: string) => {
			if (!isSettled(account)) matches.set(account, { dataset, account });
		};
		for (const other of opaque) if (hasSameSource(other, added)) note(other.name, accountOf(other));
		const atSource = registered().filter((other) => hasSameSource(other, added));
		const doubts = [...opaque, ...atSource].map((other) => ({
			dataset: other.name,
			account: accountOf(other),
		}));
		const alike: Match[] = [];
		const unknown: Match[] = [];
		const unread: Match[] = [];
		const personsIn = await this.#comparingPersons(added, sketch);
		const isOpen = (earlier: Sketched) => {
			const { dataset, account, union } = earlier;
			const common = personsIn(earlier);
			if (common === "unknown" && union === undefined) unknown.push({ dataset, account, isAlike: true });
			const isKnown =
				isSettled(account) ||
				isCommon(common) ||
				hasSameRecords(earlier, added) ||
				sharesImages(earlier.sketch, sketch);
			if (isKnown) note(dataset, account);
			return !isKnown;
		};
		for await (const { earlier, relation, readings } of this.#compared(added, sketch, isOpen)) {
			const { dataset, account } = earlier;
			if (countEqualRows(added, readings, earlier.sketch) > 0) note(dataset, account);
			if (relation === "distinct") {
				const extract = matches.has(account) ? relation : await this.#seekExtract(added, sketch, earlier);
				if (extract === "overlaps") note(dataset, account);
				else if (extract === "unread") unread.push({ dataset, account, isAlike: true });
				continue;
			}
			// A source that still has all its earlier rows has grown, however common they are.
			if (relation === "overlaps" || atSource.some(({ name }) => name === dataset)) note(dataset, account);
			else if (relation === "lostIds") alike.push({ dataset, account, isAlike: true });
			else doubts.push({ dataset, account });
		}
		for (const other of registered())
			if (!matches.has(accountOf(other)) && (await this.#isResaved(other, added)))
				note(other.name, accountOf(other));
		// Lost ids only keep a table from a new budget. They overrule no match, no earlier name and no declared id.
		const { key, person } = added.description;
		const isNewName = !registered().some(({ name }) => name === added.name);
		if (isNewName && matches.size === 0 && (key ?? person) === undefined)
			for (const match of alike) matches.set(match.account, match);
		else doubts.push(...alike);
		if (isNewName && matches.size === 0) for (const match of unread) matches.set(match.account, match);
		else doubts.push(...unread);
		for (const match of unknown) matches.getOrInsert(match.account, match);
		const uncompared = doubts.filter(({ account }) => !matches.has(account));
		return { matches: [...matches.values()], uncompared };
	}

	/**
	 * Looks for the rows of a small table in all rows of a large one, whose sample is too thin to show an extract. Unlike
	 * the digests of whole rows, this pass over the large table allows for dropped and edited columns.
	 */
	async #seekExtract(
		added: RegisteredDataset,
		sketch: Sketch,
		large: Sketched,
	): Promise<Relation | "unread"> {
		const hasOwnPersons = sketch.persons !== undefined && large.sketch.persons !== undefined;
		// A table that keeps all its digests is small enough to be read for any other, whatever its columns are called.
		const isWorthPass = large.sketch.allDigests !== undefined || hasLikeColumns(large.sketch, sketch);
		const mayBeExtract = mayEvadeSample(large.sketch, sketch) && isWorthPass;
		if (hasOwnPersons || trainerOf(added) !== undefined || !mayBeExtract) return "distinct";

		// Without the large table's rows or digests, only the names suggest an extract.
		const hasSameNames = 2 * pairedBy(large.sketch, sketch, "name").length > sketch.columns.length;
		const unread =
			hasSameNames && listWholePairings(large.sketch, sketch).length === 0 ? "unread" : "distinct";
		const { streams, current, partsOf, sourceOf } = this.#options;
		const dataset = current().find(({ name }) => name === large.dataset);
		const isSketched = (one: RegisteredDataset) => recordsOf(one).content === large.content;
		if (dataset === undefined) return unread;
		// The union of a dataset's deliveries answers for each of them.
		if (!isSketched(dataset))
			return dataset.deliveries && partsOf(dataset).some(isSketched) ? "distinct" : unread;
		if (trainerOf(dataset) !== undefined || large.sketch.detail === undefined) return unread;

		const rows = { added: large.sketch, set: sourceOf(dataset) };
		const context = { streams, key: await this.key(), locationOf: () => locationOf(added) };
		try {
			const compared = compareRows(rows, [{ ...recordsOf(added), sketch }], () => true, context);
			const { relation } = (await Array.fromAsync(compared))[0]!;
			if (relation === "lostIds" || relation === "gainedIds") return unread;
			return relation === "distinct" ? relation : "overlaps";
		} catch (error) {
			if (!(error instanceof AlthingError) || error.code === "data.pass_ended") throw error;
			return unread;
		}
	}

	/**
	 * Compares a delivery with every sketch, whereas {@link find} stops at one match for each account.
	 * @throws AlthingError as {@link find}
	 */
	async related(added: RegisteredDataset, sketch: Sketch): Promise<Related[]> {
		await this.complete();
		const personsIn = await this.#comparingPersons(added, sketch);
		const related: Related[] = [];
		for await (const { earlier, relation, readings } of this.#compared(added, sketch)) {
			const { sketch: other, ...records } = earlier;
			const equalImages = equalImagesIn(other, sketch);
			// A few pictures that many records use can make tables overlap, but not reach this share of the records.
			const smaller = Math.min(rowsIn(records), rowsIn(recordsOf(added)));
			const isSame = hasSameRecords(records, added) || equalImages >= MIN_OVERLAP * smaller;
			let rows: Related["rows"] = relation;
			if (isSame) rows = "same";
			else if (sharesImages(other, sketch)) rows = "overlaps";
			// Deliveries come in long series, so they cause a pass only if digests could not be compared.
			else if (relation === "distinct" && listWholePairings(other, sketch).length === 0)
				rows = await this.#seekExtract(added, sketch, earlier);
			const isOwn = records.dataset === added.name;
			const equalRows = Math.max(isOwn ? equalImages : 0, countEqualRows(added, readings, other));
			const persons = personsIn(earlier);
			const hasCommonPerson = isCommon(persons);
			const hasUncomparedPersons = persons === "unknown" && records.union === undefined;
			const sharedId = isOwn ? sharedIdColumn(await this.key(), added, [other, sketch]) : undefined;
			related.push({ ...records, rows, hasCommonPerson, hasUncomparedPersons, equalRows, sharedId });
		}
		return related;
	}

	async #comparingPersons(added: RegisteredDataset, sketch: Sketch) {
		const key = await this.key();
		const latest = new Map(this.#options.registered().map((one) => [one.name, one]));
		const own = { sketch, person: personColumnOf(added), latest: added };
		return (earlier: Sketched) =>
			findCommonPersons(key, own, { ...earlier, latest: latest.get(earlier.dataset) });
	}

	/** Yields each wanted sketch, and how the rows of a new dataset relate to it. */
	async *#compared(added: RegisteredDataset, sketch: Sketch, isWanted = (_: Sketched) => true) {
		const { streams, sourceOf, registered, grown } = this.#options;
		const set = trainerOf(added) === undefined ? sourceOf(added) : undefined;
		const locations = new Map([...registered(), ...grown()].map((one) => [one.name, locationOf(one)]));
		yield* compareRows({ added: await this.#withFiles(added, sketch), set }, this.#sketches.all(), isWanted, {
			streams,
			key: await this.key(),
			locationOf: (name) => locations.get(name),
		});
	}

	/** Returns the sketches of every version of a dataset, but for the deliveries that were added after a time. */
	async listSketchesUpTo(name: string, time: string): Promise<Sketch[]> {
		const grown = this.#options.grown().find((one) => one.name === name);
		const later = new Set(
			grown?.deliveries?.flatMap(({ addedAt, content }) => (addedAt > time ? content : [])),
		);
		const sketches: Sketch[] = [];
		for await (const { content, union, sketch } of this.#sketches.all(name))
			if (union === undefined ? !later.has(content) : later.size === 0) sketches.push(sketch);
		return sketches;
	}

	/** Returns a dataset's `content`, followed by a digest of how its cells are read, which can correct a value too. */
	async digestContent(dataset: RegisteredDataset): Promise<string | undefined> {
		// A database changes without notice.
		const now = locationOf(dataset)?.kind === "postgres" ? await this.#readAgain(dataset) : undefined;
		const { content } = now ?? dataset;
		const { features, label } = dataset.description;
		const mappings = dataset.deliveries?.map(({ location }) => location.mapping) ?? [mappingOf(dataset)];
		const digests = [features, label, ...mappings].map((one) => hash("sha256", encodeComparably(one)));
		return content && `${content}/${hash("sha256", [...new Set(digests)].join())}`;
	}

	/** See {@link SketchStore.list}. */
	listSketched(account: string): ReturnType<SketchStore["list"]> {
		return this.#sketches.list(account);
	}

	/** Only for an account that has released nothing (unusedAccounts.ts). */
	forget(account: string): Promise<void> {
		return this.#write(() => this.#sketches.forget(account));
	}

	/** Only after the account's spending has moved (unusedAccounts.ts). */
	move(...move: Parameters<SketchStore["move"]>): Promise<void> {
		return this.#write(() => this.#sketches.move(...move));
	}

	/** Finds the versions of datasets, current or replaced, that have many persons in common with a sketch. */
	async withSamePersons({ persons }: Sketch): Promise<SketchedRecords[]> {
		const matches: SketchedRecords[] = [];
		if (persons === undefined) return matches;
		for await (const [records, others] of this.#sketches.allPersons())
			if (comparePersons(others, persons) === "many") matches.push(records);
		return matches;
	}

	add(dataset: RegisteredDataset, { images, ...ofCells }: Sketch): Promise<void> {
		// Images that were only sought may be no part of the records.
		const sketch = hasImages(dataset) ? { ...ofCells, images } : ofCells;
		return this.#write(async () =>
			this.#sketches.put(recordsOf(dataset), await this.#withFiles(dataset, sketch)),
		);
	}

	async #withFiles(dataset: RegisteredDataset, sketch: Sketch): Promise<Sketch> {
		const rows = dataset.trainingRows + dataset.heldOutRows;
		return { ...sketch, files: sketchedFiles(await this.key(), locationOf(dataset), rows) };
	}

	/**
	 * Stores the sketch of all of a dataset's deliveries together. Each must have been added.
	 * @param before the dataset without its last delivery, if that is new. Its stored union is then continued
	 */
	addUnion(grown: RegisteredDataset, before?: RegisteredDataset): Promise<void> {
		return this.#write(async () => {
			const parts = this.#options.partsOf(grown);
			let union = before?.deliveries && (await this.#sketches.get(unionRecordsOf(before)));
			for (const part of union === undefined ? parts : parts.slice(-1)) {
				const sketch = await this.#sketches.get(recordsOf(part));
				if (sketch !== undefined) union = union === undefined ? sketch : unionOf(union, sketch);
			}
			if (union !== undefined) await this.#sketches.put(unionRecordsOf(grown), union);
		});
	}

	/**
	 * Deletes the sampled cells stored for a dataset name and its account. Row digests are kept, so that the
	 * budget still follows the records. Bypasses the queue, because reading a large source can take hours.
	 */
	erase(withdrawn: Match): Promise<void> {
		const { registered, grown, partsOf } = this.#options;
		for (const dataset of [...registered(), ...grown().flatMap(partsOf)])
			if (dataset.name === withdrawn.dataset || accountOf(dataset) === withdrawn.account)
				this.#closed.add(registrationId(dataset));
		return this.#write(() => this.#sketches.erase(withdrawn));
	}

	/**
	 * Whether a new dataset has the same records as one that was registered without a fingerprint. Sketches
	 * miss a table of repeating rows if its cells are spelled differently or it gains row names.
	 */
	async #isResaved(earlier: RegisteredDataset, added: RegisteredDataset): Promise<boolean> {
		const rowsOf = ({ trainingRows, heldOutRows }: RegisteredDataset) => trainingRows + heldOutRows;
		if (earlier.fingerprint !== undefined || added.fingerprint === undefined) return false;
		return (
			rowsOf(earlier) === rowsOf(added) && (await this.#readAgain(earlier))?.fingerprint === added.fingerprint
		);
	}

	/** @returns whether the source still holds the registered records */
	async #sketchAgain(dataset: RegisteredDataset): Promise<boolean> {
		const surveyed = await this.#readAgain(dataset);
		if (surveyed === undefined || this.#closed.has(registrationId(dataset))) return false;
		await this.add(dataset, surveyed.sketch!);
		return true;
	}

	/** @returns undefined if the source cannot or must not be read, or holds other records */
	async #readAgain(dataset: RegisteredDataset): Promise<Surveyed | undefined> {
		const id = registrationId(dataset);
		if (trainerOf(dataset) !== undefined || this.#closed.has(id) || (await this.#isWithdrawn(dataset)))
			return undefined;
		const { streams, sourceOf } = this.#options;
		const set = sourceOf(dataset);
		const sketchKey = await this.key();
		if (streams.isStopped) return undefined;
		const { location } = set;
		const format = location.kind === "csv" ? location.format : undefined;
		// A copied or restored file has a different modification time, so compare its content instead.
		const source =
			"path" in location && location.kind !== "folder"
				? ({
						kind: "file",
						path: location.path,
						decimal: format?.decimal,
						stated: format && statedAs(format),
						sheet: format?.sheet?.name,
						mapping: location.mapping,
						convertedAs: format?.sheet?.statistics && format.sheet,
					} as const)
				: location;
		// The raw code of a cell such as `inf` depends on whether its column is read as numbers or as texts.
		const known = {
			formats: location.kind === "file" ? undefined : location.formats,
			...(location.kind === "csv" && { texts: location.texts }),
			...("columns" in location && { columns: location.columns }),
		};
		const surveyed = await streams
			.survey({ ...set, location: source, split: "raw", sketchKey, known, notation: format })
			.catch((error: unknown) => {
				if (hasCode(error, "data.pass_ended")) throw error;
			});
		if (surveyed === undefined) return undefined;
		// A table that has grown or shrunk since is still the best description of what was registered.
		const isSame = !("path" in location) || (dataset.content ?? surveyed.content) === surveyed.content;
		if (!isSame) this.#closed.add(id);
		return isSame ? surveyed : undefined;
	}

	/** Records of an account must not be read after they were withdrawn; later registrations may be. */
	async #isWithdrawn(dataset: RegisteredDataset): Promise<boolean> {
		const { store, registered } = this.#options;
		for await (const erasure of store.audit.entries({ types: ["erasure.ordered"] })) {
			const erased = registered().find(({ name }) => name === erasure.dataset);
			if (erased && accountOf(erased) === accountOf(dataset) && erasure.time >= dataset.addedAt) return true;
		}
		return false;
	}
}

function isCommon(persons: CommonPersons): boolean {
	return persons === "some" || persons === "many";
}

/** Only files count. A database table may have lost persons since, whom a new sketch would forget. */
function needsIds(dataset: RegisteredDataset): boolean {
	const { description, trainingRows, heldOutRows } = dataset;
	const columns = listIdColumns(description, mappingOf(dataset), trainingRows + heldOutRows);
	const hasIdColumn = description.person !== undefined || columns.length > 0;
	return hasIdColumn && "path" in (locationOf(dataset) ?? {});
}

/** @param readings the sketches of the added dataset */
function countEqualRows(
	{ description }: RegisteredDataset,
	readings: readonly Sketch[],
	other: Sketch,
): number {
	const isIdentified = hasIds(description, description.ignore);
	return Math.max(...readings.map((reading) => equalRowsIn(other, reading, isIdentified)));
}

/** A content digest is `COLUMNS/ROWS/SUM`. */
function rowsIn({ content }: SketchedRecords): number {
	return Number(content.split("/")[1]);
}

function registrationId({ name, addedAt, deliveries }: RegisteredDataset): string {
	return `${name}/${addedAt}/${deliveries?.[0]?.serial ?? 0}`;
}

/** A new delivery supersedes the union. A replacement begins another, so that the replaced records stay known. */
function unionRecordsOf(grown: RegisteredDataset): SketchedRecords {
	const deliveries = grown.deliveries!;
	const replacements = Math.max(...deliveries.map(({ serial }) => serial)) + 1 - deliveries.at(-1)!.last;
	return { ...recordsOf(grown), union: `${grown.addedAt}/${replacements}` };
}

/** Release 0.1 stored no content digest, so the registration time distinguishes its versions. */
function recordsOf(dataset: RegisteredDataset): SketchedRecords {
	const { name, addedAt, content = addedAt, fingerprint, deliveryAccounts } = dataset;
	const person = personColumnOf(dataset);
	return {
		dataset: name,
		account: accountOf(dataset),
		content,
		...(deliveryAccounts && { deliveryAccounts }),
		...(fingerprint && { fingerprint }),
		...(person && { person }),
	};
}

function hasSameSource(one: RegisteredDataset, other: RegisteredDataset): boolean {
	const tableOf = (dataset: RegisteredDataset) => {
		const location = locationOf(dataset);
		if (location?.kind === "csv") return location.format?.sheet?.name;
		return location?.kind === "postgres" ? `${location.schema}.${location.table}` : undefined;
	};
	return one.path === other.path && tableOf(one) === tableOf(other);
}
