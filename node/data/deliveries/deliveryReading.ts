/** The first pass over a delivery. */
import { isDeepStrictEqual } from "node:util";
import { AlthingError } from "../../../crypto/error.ts";
import { overriding } from "../../../src/data/formats/statedFormats.ts";
import type { SplitKind } from "../../../src/data/split/split.ts";
import { MAX_COUNTED_TRAINING_ROWS } from "../../../src/data/split/splitSurvey.ts";
import type { Extension } from "../../api/data/deliveries.ts";
import { requireLikely } from "../declarations.ts";
import type { Delivery } from "../delivery.ts";
import type { StreamingConfig } from "../firstReading.ts";
import type { Sketch } from "../overlap/sketch.ts";
import { publicSizes, requireCapacity } from "../publicSize.ts";
import { type RegisteredDataset, splitKind, splitOf } from "../registered.ts";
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
	readonly streams: DataStreams;
	readonly settings: StreamingConfig;
	readonly sketchKey: Uint8Array;
}

/**
 * Surveys new files with the dataset's schema and split key. Undeclared formats are detected afresh: otherwise one
 * record could decide how another delivery is read.
 * @throws AlthingError `data.wrong_columns`, `data.over_capacity`, and as a registration
 */
export async function readDelivery(
	files: NewFiles,
	extension: Extension,
	{ dataset, kept, streams, settings, sketchKey }: DeliveryReading,
): Promise<ReadDelivery> {
	const { description, splitKey } = dataset;
	const { capacity } = extension;
	const stated = overriding(dataset.stated ?? {}, extension);
	const survey = (split: SplitKind) =>
		streams.survey({ ...files, description, splitKey, split, settings, sketchKey, stated });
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
	return { records: { ...records, publicSizes: publicSizes(counted) }, summary, sketch: sketch! };
}

function requireSameColumns(dataset: RegisteredDataset, surveyed: Surveyed): void {
	const namesOf = (content = "") => content.split("/")[0];
	const isSame =
		namesOf(surveyed.content) === namesOf(dataset.content) &&
		splitName(splitKind(dataset), dataset, surveyed.dealtBy) === splitOf(dataset) &&
		isDeepStrictEqual(surveyed.columns, dataset.columns);
	if (isSame) return;
	throw new AlthingError(
		"data.wrong_columns",
		`The delivery does not have the columns of dataset ${dataset.name}. Ignored columns and partition columns count too. Export it like the earlier files.`,
		{ name: dataset.name },
	);
}
