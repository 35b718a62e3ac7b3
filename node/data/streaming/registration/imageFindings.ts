/** What a table's image files show and its cells do not. The warnings have exact counts, so only the operator sees them. */

import { dicomFactsOf, isDeepImage, isDicom } from "#node/encoders/images.ts";
import { type EmbeddedColumn, rulesOf } from "#src/data/features/embeddedColumns.ts";
import { type LineFinder, placeNamer, RecordTally } from "#src/data/recordTally.ts";
import type { RowWarning } from "#src/data/survey/recordSurvey.ts";
import { COUNTED_TWICE } from "#src/data/survey/repeatedRecords.ts";
import { warnOfPersons } from "../../describing/repeatedIds.ts";

/** Bounds the memory, to about 200 MB. Later images are still compared with these. */
const MAX_REMEMBERED = 2 ** 21;
const KEPT_DIGEST_BYTES = 12;

export interface ImageFacts {
	readonly digest: string;
	readonly isDeep: boolean;
	/** A DICOM file's PatientID. */
	readonly patient: string | undefined;
}

/** @param sha256 the file's. A damaged file has few facts, and the embedding pass reports it. */
export async function factsOf(file: Buffer, sha256: Buffer): Promise<ImageFacts> {
	const digest = sha256.toString("latin1", 0, KEPT_DIGEST_BYTES);
	if (!isDicom(file)) return { digest, isDeep: await isDeepImage(file), patient: undefined };
	return { digest, isDeep: false, patient: (await dicomFactsOf(file).catch(() => undefined))?.patient };
}

/** Counts the records that share something with an earlier one. */
class Repeats {
	readonly later = new RecordTally();
	/** The record that the first of {@link later} repeats. */
	readonly original = new RecordTally();
	readonly #firstOf = new Map<string, number>();
	#lastCounted = 0;

	add(key: string, record: number): void {
		const first = this.#firstOf.get(key);
		if (first === undefined && this.#firstOf.size < MAX_REMEMBERED) this.#firstOf.set(key, record);
		if (first === undefined || first === record || record === this.#lastCounted) return;

		if (this.later.count === 0) this.original.add(first);
		this.later.add(record);
		this.#lastCounted = record;
	}

	get countText(): string {
		return `${this.#firstOf.size < MAX_REMEMBERED ? "" : "at least "}${this.later.count}`;
	}
}

export class ImageFindings {
	readonly #hasPersons: boolean;
	readonly #copies = new Repeats();
	readonly #patients = new Repeats();
	/** By column, the images of which version 1 keeps only the upper byte. */
	readonly #darkened = new Map<EmbeddedColumn, number>();

	/** @param hasPersons whether the schema names a person */
	constructor(hasPersons: boolean) {
		this.#hasPersons = hasPersons;
	}

	/** @param record its number from 1, in ascending order */
	add({ digest, isDeep, patient }: ImageFacts, record: number, column: EmbeddedColumn): void {
		this.#copies.add(digest, record);
		if (patient !== undefined && !this.#hasPersons) this.#patients.add(patient, record);
		if (isDeep && rulesOf(column) === 1) this.#darkened.set(column, (this.#darkened.get(column) ?? 0) + 1);
	}

	/** @throws a read error */
	async repetitions(linesOf: LineFinder | undefined): Promise<RowWarning[]> {
		const tallies = [this.#copies, this.#patients].flatMap(({ later, original }) => [later, original]);
		const placesOf = await placeNamer(tallies, linesOf);
		const textOf = ({ countText, later, original }: Repeats) =>
			`${countText} (${placesOf(later)}; the first repeats ${placesOf(original)})`;

		const warnings: RowWarning[] = [];
		if (this.#copies.later.count > 0) {
			const harm = this.#hasPersons
				? "Epsilon covers all copies only if they are assigned to the same person."
				: `${COUNTED_TWICE} A copy in the test set also makes the test metrics optimistic.`;
			const message = `Records whose image is identical to an earlier record's, byte for byte: ${textOf(this.#copies)}. ${harm} Remove the copies.`;
			warnings.push({ kind: "repeatedRecords", message });
		}
		if (this.#patients.later.count > 0) {
			const finding = `Records whose DICOM file has the PatientID of an earlier one: ${textOf(this.#patients)}.`;
			// Unlike a column that looks like an id, this is certain, so a training asks before it goes on.
			const warning = warnOfPersons("repeatedRecords", finding, "PatientID");
			warnings.push({
				...warning,
				message: `${warning.message} A dataset that is read from an image folder already has that column.`,
			});
		}
		return warnings;
	}

	warnings(): string[] {
		return [...this.#darkened].map(
			([{ name, encoder }, count]) =>
				`Column "${name}" has 16-bit images (count: ${count}). Its encoder ${encoder!.name} is version 1, which keeps only their upper 8 bits, so they may turn black. Run \`althing encoder add\` on the original model again, and put the entry that it prints in every member's schema.`,
		);
	}
}
