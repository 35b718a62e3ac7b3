/**
 * Registers a file that has no schema: charges the budget, and then estimates the schema with differential privacy, or reads
 * it without noise for an exact training. Only the final schema reaches the node's store.
 */

import type { ColumnFormat } from "#src/data/features/columnFormat.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { MAX_DRAFTED_IGNORED_COLUMNS } from "#src/data/features/sourceColumns.ts";
import { type FieldSource, stampFileSchema } from "#src/data/fieldSources.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { JsonObject } from "../../api/common.ts";
import { checkFile } from "../../data/checkedFile.ts";
import { missingCodesBeside } from "../../data/describing/distinctValues.ts";
import { withPerson } from "../../data/describing/personChoice.ts";
import { UNDESCRIBED_READING } from "../../data/describing/undescribed.ts";
import type { FileTallies } from "../../data/measuring/fileTallies.ts";
import {
	type Findings,
	measureColumns,
	readColumnsExactly,
	rehearseColumns,
} from "../../data/measuring/findings.ts";
import {
	MAX_CATEGORIES,
	schemaOf,
	withDurationUnit,
	withLabelAsFeature,
	withNamedClassesOnly,
} from "../../data/measuring/measuredSchema.ts";
import { isExactReading } from "../../data/measuring/measuringPlan.ts";
import { addDataset } from "../../rpc/addDataset.ts";
import type { ParamsOf } from "../../rpc/methods/index.ts";
import { isCohortError, trainedSchema } from "../cohort.ts";
import { LUCKY_SIGMAS } from "../read/filePlan.ts";
import { describeOpening } from "../read/opening.ts";
import type { CountedFile } from "../read/readFile.ts";
import { tooFewRecords, undeclaredColumns } from "../read/smallTable.ts";
import { type Prepared, paying, type Run } from "../run.ts";
import { planShares } from "../shares.ts";
import { isBySize, prepareEarlyCheck } from "../train/earlyCheck.ts";
import { confirmRows, confirmWarnings, rowWarnings } from "../warnings.ts";
import { anonymizeSchema } from "./anonymousSchema.ts";
import { lossWarnings } from "./losses.ts";

const CATEGORY_LIMITS = [MAX_CATEGORIES, 100, 10, 1];

/**
 * @param beforeUse called once, before the log records any use of the records
 * @throws AlthingError `train.too_few_records`, `data.*`, and the node's refusals
 */
export async function addMeasured(
	run: Run,
	counted: CountedFile,
	beforeUse: () => Promise<void>,
): Promise<Prepared> {
	const { client, node, path, options } = run;
	const { dataset: name, plan, tallies, mergesRareClasses, hidden, doubts } = counted;

	const { label } = plan;
	const { reading, file } = describeOpening(run, counted);
	const { filter, warnings, ...size } = await client.call("train.open", { dataset: name, file });
	run.warnings.push(...warnings, ...tallies.warnings);

	const isExact = isExactReading(plan);
	const isMeasured = plan.columns.length > 0 && !isExact;
	const measurement = { noiseMultiplier: plan.noiseMultiplier, selectionDelta: plan.selectionDelta };
	const ownMeasurement = { epsilon: plan.epsilon, delta: plan.delta, noiseMultiplier: plan.noiseMultiplier };
	/** @param before the measurement, if it is not charged yet and `findings` are only rehearsed */
	const fitted = async (findings: Findings, before: Pick<ParamsOf<"train.check">, "measurement">) => {
		let refusal: unknown;
		for (const limit of CATEGORY_LIMITS) {
			const measured = schemaOf(
				name,
				plan,
				mergesRareClasses ? findings : withNamedClassesOnly(findings),
				limit,
			);
			if (measured === undefined) throw tooFewRecords(name, plan, tallies, undeclaredColumns(plan, tallies));
			// Even if no label is missing, or else the schema would reveal a single record without one.
			const { schema: registered, unlisted } = detachLongIgnore(
				withDurationUnit(withLabelAsFeature(measured, plan.isShared || isExact), tallies.durations),
			);
			const trained = withCohort(registered, options, refusal);
			const schema = before.measurement === undefined ? trained : anonymizeSchema(trained);
			const shares = planShares(options, trained, size, isMeasured ? [ownMeasurement] : []);
			const sized = { dataset: name, schema, publicTrainingRows: size.publicTrainingRows, shares, filter };
			const checkWith = await prepareEarlyCheck(run, sized, before);
			for (const stream of options.stream ? [true] : [false, true]) {
				try {
					await checkWith(stream);
					return { measured, registered, unlisted, prepared: { ...sized, stream }, limit };
				} catch (error) {
					if (!isBySize(error)) throw error;
					if (!stream || options.stream) refusal = error;
				}
			}
		}
		throw refusal;
	};

	let findings: Findings = new Map();
	let source: FieldSource = { kind: "declared" };
	if (isExact) {
		await confirmWarnings(run, doubts, true);
		findings = readColumnsExactly(plan, tallies);
		source = { kind: "exact" };
	}
	if (isMeasured) {
		const { registered, unlisted } = await fitted(rehearseColumns(plan, tallies, LUCKY_SIGMAS), {
			measurement,
		});
		// A total holds other people's values, and a code is no value, so neither may reach the measurement.
		const stated = { ...reading, formats: formatsFor(registered, tallies, registered.label) };
		const mapping = { ignore: [...hidden, ...unlisted] };
		const unread = { path, sheet: options.sheet, stated, mapping, settings: UNDESCRIBED_READING };
		if (!options.accept) await checkFile(unread, registered);
		await confirmWarnings(run, doubts, true);
		await beforeUse();
		const step = { part: "description", epsilon: plan.epsilon, columns: plan.columns.length } as const;
		findings = await measureColumns(plan, tallies, async () => {
			const { release } = await paying(run, step, () =>
				client.call("train.charge", { dataset: name, measurement }),
			);
			source = { kind: "measured", release };
		});
	}
	const { measured, registered: schema, unlisted, prepared, limit } = await fitted(findings, {});
	const description = withPerson(schema as unknown as JsonObject, file.person);
	const ranges = [...findings].flatMap(([column, { range }]) => (range ? { column, ...range } : []));
	await node.saveReading({
		dataset: name,
		schema,
		label,
		...(mergesRareClasses && { isDefaultLabel: true }),
		ranges,
		options: counted.digest,
	});
	const added = await addDataset(client, {
		name,
		path,
		description,
		sources: stampFileSchema(schema, plan.declared.keys(), source),
		stream: prepared.stream,
		accept: options.accept || "values",
		...reading,
		...(unlisted.length > 0 && { mapping: { ignore: [...hidden, ...unlisted] } }),
		formats: formatsFor(schema, tallies, measured.label),
	});
	await confirmRows(run, added);
	if (!isMeasured) await beforeUse();
	run.warnings.push(...rowWarnings(added), ...lossWarnings({ plan, tallies, schema: measured }, added));
	const hasCodes = columnsOf(schema.features).some((column) => "codes" in column && column.codes);
	if (
		[...findings].some(
			([column, found]) => column !== label && found.kind === "category" && found.values.length > limit,
		)
	)
		run.warnings.push(
			`Only the ${limit} most frequent categories of each column get their own model input${hasCodes ? "" : ", and no column has codes"}.`,
		);
	return prepared;
}

/** A job holds its schema, so the names of a wide table's unused columns go into a mapping, which stays at this node. */
function detachLongIgnore(whole: DatasetSchema): { schema: DatasetSchema; unlisted: readonly string[] } {
	const { ignore = [], ...schema } = whole;
	return ignore.length > MAX_DRAFTED_IGNORED_COLUMNS
		? { schema, unlisted: ignore }
		: { schema: whole, unlisted: [] };
}

/** @param refusal why the schema was cut to fewer categories, which may have removed one that the flags name */
function withCohort(registered: DatasetSchema, options: Run["options"], refusal: unknown): DatasetSchema {
	try {
		return trainedSchema(registered, options);
	} catch (error) {
		throw isCohortError(error) ? (refusal ?? error) : error;
	}
}

/** Returns the formats used to measure the schema's columns, so that registration reads them the same way. */
function formatsFor(
	{ label, features }: DatasetSchema,
	{ formats, wholeLabel }: FileTallies,
	predicted: DatasetSchema["label"],
): Record<string, ColumnFormat> {
	const kinds = new Map<string, string>(columnsOf(features).map(({ name, kind }) => [name, kind]));
	if (label.kind !== "none") kinds.set(label.column, label.kind);
	const stated: Record<string, ColumnFormat> = Object.fromEntries(
		formats.flatMap(({ column, decimal, dateFormat, missingValues }) => {
			const kind = kinds.get(column);
			const format = {
				missingValues,
				...(kind === "number" && { decimal }),
				...((kind === "date" || kind === "timestamp") && { dateFormat }),
			};
			return kind === undefined ? [] : [[column, format]];
		}),
	);

	// A schema's label has no `missingValues`.
	if (predicted.kind !== "class" || wholeLabel === undefined) return stated;
	const codes = missingCodesBeside(predicted.classes);
	const missingValues = [...new Set([...(stated[predicted.column]?.missingValues ?? []), ...codes])];
	return codes.length === 0 ? stated : { ...stated, [predicted.column]: { missingValues } };
}
