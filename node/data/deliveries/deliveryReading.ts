/** The first pass over a delivery. */
import { isDeepStrictEqual } from "node:util";
import { AlthingError } from "../../../crypto/error.ts";
import { formatsIn, overriding } from "../../../src/data/formats/statedFormats.ts";
import { fileSchema, renamer } from "../../../src/data/mapping/fileSchema.ts";
import type { Mapping } from "../../../src/data/mapping/keys.ts";
import type { SplitKind } from "../../../src/data/split/split.ts";
import { MAX_COUNTED_TRAINING_ROWS } from "../../../src/data/split/splitSurvey.ts";
import { withWarnings } from "../../../src/data/survey/recordSurvey.ts";
import type { Extension } from "../../api/data/deliveries.ts";
import { deliveriesText } from "../../api/data/deliveriesText.ts";
import { mappingFrom } from "../declarations.ts";
import type { Delivery } from "../delivery.ts";
import type { StreamingConfig } from "../firstReading.ts";
import type { Sketch } from "../overlap/sketch.ts";
import { publicSizes, requireCapacity } from "../publicSize.ts";
import { mappingOf, type RegisteredDataset, splitKind, splitOf } from "../registered.ts";
import { requireLikely } from "../report.ts";
import { splitName } from "../splitChoice.ts";
import type { DataStreams } from "../streaming/streams.ts";
import type { Surveyed } from "../streaming/streamTasks.ts";
import type { NewFiles } from "./newFiles.ts";

export interface ReadDelivery extends Pick<Surveyed, "summary"> {
	readonly records: Omit<
		Delivery,
		"first" | "last" | "serial" | "addedAt" | "accounts" | "isDisjoint" | "whole"
	>;
	readonly sketch: Sketch;
}

interface DeliveryReading {
	readonly dataset: RegisteredDataset;
	/** The deliveries that stay. */
	readonly kept: readonly Delivery[];
	readonly replaced: readonly Delivery[];
	readonly streams: DataStreams;
	readonly settings: StreamingConfig;
	readonly sketchKey: Uint8Array;
}

/**
 * Surveys new files with the dataset's schema and split key.
 * @throws AlthingError `data.wrong_columns`, `data.over_capacity`, and as a registration
 */
export async function readDelivery(
	files: NewFiles,
	extension: Extension,
	{ dataset, kept, replaced, streams, settings, sketchKey }: DeliveryReading,
): Promise<ReadDelivery> {
	const { description, splitKey } = dataset;
	const { capacity } = extension;
	const { mapping, notes, ...reading } = readingOf(extension, dataset, kept, replaced);
	const source = { ...files, location: { ...files.location, ...(mapping && { mapping }) }, ...reading };
	const survey = (split: SplitKind) =>
		streams.survey({ ...source, description, splitKey, split, settings, sketchKey });
	// A pass numbers the identical rows of all deliveries in one table, so the limit applies to their total.
	const room = kept.reduce((left, one) => left - one.publicSizes.trainingRows, MAX_COUNTED_TRAINING_ROWS);
	const kind = splitKind(dataset) === "occurrences" && room <= 0 ? "cells" : splitKind(dataset);
	const first = await survey(kind);
	requireSameColumns(dataset, first);
	if (extension.accept !== true) requireLikely(description, first.summary);
	const sized = ({ trainingRows, heldOutRows, persons }: Surveyed, least = 0) => ({
		trainingRows: Math.max(least, trainingRows),
		heldOutRows,
		persons,
		capacity,
	});
	const overflows =
		kind === "occurrences" && (first.split === "cells" || publicSizes(sized(first)).trainingRows > room);
	const surveyed = overflows && first.occurrences?.repeatedRows ? await survey("cells") : first;
	// The public size shows which split was used.
	const counted = sized(surveyed, overflows ? room + 1 : 0);
	requireCapacity(counted, "delivery");
	const { content, fingerprint, occurrences, summary, sketch } = surveyed;
	const location = surveyed.location as Delivery["location"];
	const records = { location, content, fingerprint, repeatedRows: 0, ...occurrences, ...sized(surveyed) };
	return {
		records: { ...records, publicSizes: publicSizes(counted) },
		summary: withWarnings(summary, notes),
		sketch: sketch!,
	};
}

/** Returns a delivery's mapping and formats, and what it is compared with. All name the columns as its files do. */
function readingOf(
	extension: Extension,
	dataset: RegisteredDataset,
	kept: readonly Delivery[],
	replaced: readonly Delivery[],
) {
	const { description } = dataset;
	const latest = replaced.at(-1) ?? kept.at(-1)!;
	const { mapping: given } = extension;
	const isCleared = given !== undefined && Object.keys(given).length === 0;
	const mapping = isCleared ? undefined : (mappingFrom(given, description) ?? latest.location.mapping);
	const isInherited = given === undefined && !isDeepStrictEqual(mapping, mappingOf(dataset));
	const notes = isInherited
		? [
				`The files are read as ${deliveriesText(latest)} is, ${mapping ? "through its" : "without a"} mapping. To change that, pass --mapping or --no-mapping.`,
			]
		: [];

	const renamedFrom = (earlier: Mapping | undefined) => renamer(description, earlier, mapping);
	const { formats: byColumn = {}, ...common } = dataset.stated ?? {};
	const renamed = renamedFrom(mappingOf(dataset));
	const declared = {
		...common,
		formats: Object.fromEntries(Object.entries(byColumn).map(([name, format]) => [renamed(name), format])),
	};
	const stated = overriding(overriding(declared, formatsIn(fileSchema(description, mapping))), extension);

	const formats = kept.toReversed().flatMap(({ location }) => {
		const nameOf = renamedFrom(location.mapping);
		return (location.formats ?? []).flatMap((one) =>
			(one.decimal ?? one.dateFormat) ? { ...one, column: nameOf(one.column) } : [],
		);
	});
	return { mapping, notes, stated, earlier: { location: (kept.at(-1) ?? latest).location, formats } };
}

/** Columns are matched with those of an earlier delivery. If its files are gone, they must be the same. */
function requireSameColumns(dataset: RegisteredDataset, surveyed: Surveyed): void {
	const namesOf = (content = "") => content.split("/")[0];
	const isSame =
		namesOf(surveyed.content) === namesOf(dataset.content) &&
		splitName(splitKind(dataset), dataset, surveyed.splitColumnsDigest) === splitOf(dataset) &&
		isDeepStrictEqual(surveyed.columns, dataset.columns);
	if (isSame) return;
	throw new AlthingError(
		"data.wrong_columns",
		`The delivery does not have the columns of dataset ${dataset.name}. Ignored columns and partition columns count too. Export it like the earlier files.`,
		{ name: dataset.name },
	);
}
