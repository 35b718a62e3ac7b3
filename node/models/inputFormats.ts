/** Determines the mapping and the cell formats of a file that a model is applied to. It need not be registered. */
import { resolve } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import { registeredSchemaOf } from "../../src/data/derivation/effectiveSchema.ts";
import type { ColumnFormat, StatedFormats } from "../../src/data/features/columnFormat.ts";
import { caseless } from "../../src/data/features/text.ts";
import { overriding } from "../../src/data/formats/statedFormats.ts";
import { withFileNames } from "../../src/data/mapping/fileFormats.ts";
import { fileNamer, type Mapping, mappingShape } from "../../src/data/mapping/keys.ts";
import { type DatasetSchema, datasetSchemaShape } from "../../src/data/schema.ts";
import { isSameShape } from "../../src/jobs/keys/describedRecords.ts";
import type { DatasetDetail } from "../api/data/datasets.ts";
import type { DurationReading } from "../data/sources/durationUnits.ts";
import { withMappingFor } from "./deliveryMapping.ts";

interface Training {
	/** The model's schema. */
	readonly schema: DatasetSchema;
	/** Absent if this node has the model but not its dataset. */
	readonly dataset?: DatasetDetail | undefined;
	readonly createdAt?: string | undefined;
	/** Whether the file's label is read too. */
	readonly readsLabel?: boolean;
}

interface InputFile {
	readonly path: string;
	readonly stated: StatedFormats;
	/** False if the file has the schema's names, units and codes. An empty mapping also drops the dataset's formats. */
	readonly mapping: Mapping | false | undefined;
}

export interface InputFormats {
	readonly stated: StatedFormats;
	readonly mapping?: Mapping | undefined;
	readonly isRegistered?: boolean;
	readonly trainedOn: readonly DurationReading[];
}

/**
 * Returns what the caller gave, falling back to how the model's dataset was registered. Detected formats apply only to the
 * registered file itself.
 * @param warn receives a notice if the dataset's mapping is applied to another file
 * @throws AlthingError `usage.invalid`
 */
export function chooseInputFormats(
	training: Training,
	{ path, stated, mapping: given }: InputFile,
	warn: (warning: string) => void,
): InputFormats {
	const { schema, createdAt = "" } = training;
	const isRegistered = training.dataset?.path === resolve(path);
	const dataset = training.dataset && withMappingFor(training.dataset, isRegistered);
	// A dataset that was registered again after the job may be read in other units than the model knows.
	const trainedOn = dataset?.durations && dataset.addedAt <= createdAt ? dataset.durations : [];
	if (given) {
		const mapping = Object.keys(given).length === 0 ? undefined : given;
		return { stated: withFileNames(stated, mapping), trainedOn, mapping };
	}
	// The formats of a mapped dataset describe files in the organization's own terms.
	const hasMapping = dataset?.mapped || dataset?.mapping !== undefined;
	if (dataset === undefined || (hasMapping && given === false)) return { stated, trainedOn };

	const hasSameSchema = isSameShape(datasetSchemaShape.parse(dataset.records), registeredSchemaOf(schema));
	const mapping = mappingOf(dataset, hasSameSchema);
	if (!hasSameSchema) return { stated, trainedOn };
	const owner = `${dataset.deliveries ? "the latest delivery of " : ""}dataset ${dataset.name}`;
	if (convertsFile(dataset) && !isRegistered)
		warn(
			`The file is read through the mapping of ${owner}. If it already has the schema's names, units and codes, pass --no-mapping.`,
		);
	return {
		stated: overriding(
			registeredFormats(dataset, training, isRegistered, mapping),
			withFileNames(stated, mapping),
		),
		mapping,
		isRegistered,
		trainedOn,
	};
}

/** Whether a dataset's mapping does more than leave columns out. One that the caller may not read is assumed to. */
export function convertsFile({
	mapped,
	mapping,
}: Partial<Pick<DatasetDetail, "mapped" | "mapping">>): boolean {
	const onlyIgnores = Object.keys(mapping ?? {}).join() === "ignore" && Array.isArray(mapping?.ignore);
	return Boolean(mapped) && !onlyIgnores;
}

/** Without the mapping, a file in other units but with the schema's names would be misread in silence. */
function mappingOf({ name, mapped, mapping }: DatasetDetail, hasSameSchema: boolean): Mapping | undefined {
	if (mapping !== undefined && hasSameSchema) return mappingShape.parse(mapping);
	if (!mapped) return undefined;
	const obstacle = hasSameSchema ? "that only the operator can read" : "to a schema other than the model's";
	throw new AlthingError(
		"usage.invalid",
		`Dataset ${name} has a mapping ${obstacle}. Pass --mapping FILE, or --no-mapping if your file has the schema's names, units and codes.`,
	);
}

function registeredFormats(
	dataset: DatasetDetail,
	{ schema, readsLabel = false }: Training,
	isRegistered: boolean,
	mapping: Mapping | undefined,
): StatedFormats {
	const { formats: stated = {}, encoding, layout, ...common } = dataset.stated ?? {};
	const found = isRegistered ? dataset.formats : undefined;
	const columns: [string, ColumnFormat][] =
		found?.map(({ column, ...format }) => [column, format]) ?? Object.entries(stated);
	const label = schema.label.kind === "none" ? undefined : caseless(fileNamer(mapping)(schema.label.column));
	// A derived feature may read the label's column. The reader drops the formats that such a model does not need.
	const isRead = (column: string) =>
		readsLabel || schema.derivation !== undefined || caseless(column) !== label;
	const formats = Object.fromEntries(columns.filter(([column]) => isRead(column)));
	// Another program may have written another file, whose columns the dataset's layout would shift.
	return { ...common, ...(isRegistered && { encoding, layout }), formats };
}
