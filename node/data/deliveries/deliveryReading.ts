/** The first pass over a delivery. */
import { isDeepStrictEqual } from "node:util";
import { AlthingError } from "#crypto/error.ts";
import type { SplitKind } from "#src/data/split/split.ts";
import { MAX_COUNTED_TRAINING_ROWS } from "#src/data/split/splitSurvey.ts";
import { withWarnings } from "#src/data/survey/recordSurvey.ts";
import type { Extension } from "../../api/data/deliveries.ts";
import type { Delivery } from "../delivery.ts";
import type { StreamingConfig } from "../firstReading.ts";
import type { Sketch } from "../overlap/sketch.ts";
import { publicSizes, requireCapacity } from "../publicSize.ts";
import { type RegisteredDataset, splitKind, splitOf } from "../registered.ts";
import { type Confirmation, requireLikely, settleCodes } from "../report.ts";
import { splitName } from "../splitChoice.ts";
import type { DataStreams } from "../streaming/streams.ts";
import type { Surveyed } from "../streaming/streamTasks.ts";
import { type Predecessors, readingOf } from "./inheritance.ts";
import type { NewFiles } from "./newFiles.ts";

/** The refusals that a wrong mapping can cause. */
const OF_MAPPING = /column|label|wrong_feature_count|no_header|not_numeric|unlikely_values/;

export interface ReadDelivery extends Pick<Surveyed, "summary"> {
	readonly records: Omit<
		Delivery,
		"first" | "last" | "serial" | "addedAt" | "accounts" | "isDisjoint" | "whole"
	>;
	readonly sketch: Sketch;
}

interface DeliveryReading extends Predecessors {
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
	extension: Extension & Confirmation,
	{ dataset, kept, replaced, isReread, streams, settings, sketchKey }: DeliveryReading,
): Promise<ReadDelivery> {
	const { description, splitKey } = dataset;
	const { capacity } = extension;
	const { mapping, inherited, notes, own, requireOneFormat, ...reading } = readingOf(extension, {
		dataset,
		kept,
		replaced,
		isReread,
	});
	const source = { ...files, location: { ...files.location, ...(mapping && { mapping }) }, ...reading };
	const survey = (split: SplitKind) =>
		streams.survey({ ...source, description, splitKey, split, settings, sketchKey });
	// A pass numbers the identical rows of all deliveries in one table, so the limit applies to their total.
	const room = kept.reduce((left, one) => left - one.publicSizes.trainingRows, MAX_COUNTED_TRAINING_ROWS);
	const kind = splitKind(dataset) === "occurrences" && room <= 0 ? "cells" : splitKind(dataset);
	let first: Surveyed;
	try {
		first = await survey(kind);
		requireSameColumns(dataset, first);
		requireOneFormat(first.location.formats ?? []);
		requireLikely(description, first.summary, extension);
	} catch (error) {
		if (inherited === undefined || !(error instanceof AlthingError) || !OF_MAPPING.test(error.code))
			throw error;
		throw new AlthingError(error.code, `${error.message} ${inherited}`, error.facts);
	}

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
		records: {
			...records,
			...(Object.keys(own).length > 0 && { stated: own }),
			publicSizes: publicSizes(counted),
		},
		summary: withWarnings(summary, [...settleCodes(summary, extension), ...notes]),
		sketch: sketch!,
	};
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
		`The delivery does not have the columns of dataset ${dataset.name}. Ignored columns and partition columns must also match. Export the delivery in the same way as the earlier files. To change the columns, run \`althing data rm ${dataset.name}\` and add all records again, which keeps their budget.`,
		{ name: dataset.name },
	);
}
